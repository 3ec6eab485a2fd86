namespace Sampan.Quotas;

/// <summary>
/// States that the key-value store counts the partitions that have no etcd key. It is stored as a
/// <see cref="PermitRecord"/> with one permit, so it is deleted like an idle partition.
/// </summary>
/// <param name="Generation">A random part of the keys. After a reset, a new one leaves the old keys to expire.</param>
/// <param name="End">The Unix milliseconds at which it ends. No permit in the key-value store ends later.</param>
internal sealed record OverflowMarker(string Generation, long End)
{
    /// <summary>The number of hexadecimal digits of a generation.</summary>
    public const int GenerationLength = 16;

    /// <summary>Returns the marker in a record; null if it is missing, invalid or has ended.</summary>
    public static OverflowMarker? Of(PermitRecord record, long now)
    {
        if (record.Write is not { Length: GenerationLength } generation || !generation.All(char.IsAsciiHexDigit))
        {
            return null;
        }

        var end = record.FindEnd(now);
        return end > now ? new OverflowMarker(generation, end) : null;
    }

    /// <summary>Returns the value of the key.</summary>
    public string ToJson() => (PermitRecord.Empty with { Write = Generation, Permits = [[End, 1]] }).ToJson();
}
