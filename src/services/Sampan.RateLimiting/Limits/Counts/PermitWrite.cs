namespace Sampan.Limits.Counts;

/// <summary>One transaction that stores permits.</summary>
/// <param name="Requests">The requests that get their permits if it is applied.</param>
/// <param name="Puts">The keys, beginning with the record.</param>
internal sealed record PermitWrite(List<PermitRequest> Requests, List<PermitWrite.Put> Puts)
{
    /// <summary>A new value of a key that must still have its revision.</summary>
    internal sealed record Put(string Key, string Value, long Revision);
}
