namespace Sampan.Queue.Outbox;

/// <summary>How many messages of writes may wait, before members delay or refuse further ones.</summary>
/// <param name="RelayBytes">The limit for the rows that the relay has not reached.</param>
/// <param name="TopicBytes">The limit for the rows of each topic that does not accept them.</param>
internal sealed record BacklogLimits(long RelayBytes, long TopicBytes)
{
    /// <summary>The relay needs about as long for a row as for this many further bytes.</summary>
    public const int RowBytes = 1024;

    /// <summary>The relay moves 32 MiB in about a second.</summary>
    public static BacklogLimits Default { get; } = new(32 << 20, 256 << 20);

    /// <summary>Returns what rows count toward a limit.</summary>
    public static long Weigh(long rows, long bytes) => (rows * RowBytes) + bytes;

    /// <summary>Decides which messages the members delay or refuse.</summary>
    public BacklogExcess FindExcess(BacklogSize backlog) => new(
        IsRelayBehind: backlog.RelayBytes > RelayBytes,
        [.. backlog.HeldTopics.Where(topic => topic.Bytes > TopicBytes).Select(topic => topic.Name)]);
}
