namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// A period in which one coordinator has seen only handlers that keep records of held keys in a consumer group. Such a
/// record counts only during its tenure. See docs/internals/services.md.
/// </summary>
internal static class Tenure
{
    /// <summary>The end of the <c>client.id</c> of these handlers.</summary>
    public const string Mark = "+holds+handover";

    /// <summary>OffsetFetch for this name, followed by a member ID, returns the tenure as the offset.</summary>
    public const string TopicPrefix = "@tenure/";

    /// <summary>Whether a consumer follows or deletes the record of a partition before it handles a message.</summary>
    public static bool KeepsRecords(Consumer consumer) => consumer.ClientId.EndsWith(Mark, StringComparison.Ordinal);

    /// <summary>Returns the number of a tenure. The factor keeps the numbers of similar runs far apart.</summary>
    public static long NumberOf(ulong run, long id) => unchecked((long)(run * 0x9E3779B97F4A7C15) + id) & long.MaxValue;
}
