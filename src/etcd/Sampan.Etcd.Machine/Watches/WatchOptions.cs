namespace Sampan.Etcd.Machine.Watches;

/// <summary>The limits of the watchers of a store.</summary>
internal sealed record WatchOptions
{
    /// <summary>
    /// A random number. It decides the structure of the tables, so that a client cannot choose keys that make them
    /// slow.
    /// </summary>
    public required ulong Seed { get; init; }

    /// <summary>
    /// The bytes of responses that wait for the client of one stream. Beyond it, watchers fall behind and read what
    /// they missed from the history.
    /// </summary>
    public long StreamBytesMax { get; init; } = 1 << 20;

    /// <summary>The maximum number of recent revisions that are kept for watchers which are slightly behind.</summary>
    public int RecentRevisionsMax { get; init; } = 4096;

    /// <summary>The maximum number of bytes in these revisions.</summary>
    public long RecentBytesMax { get; init; } = 16 << 20;

    /// <summary>The maximum number of changes that one search in the history returns.</summary>
    public int MissedChangesMax { get; init; } = 16 * 1024;

    /// <summary>
    /// The number of missed changes for all streams, above which searches return few changes. This limits the memory
    /// that many slow clients cost.
    /// </summary>
    public int MissedChangesTotal { get; init; } = 256 * 1024;

    /// <summary>The bytes that all watchers of the store may use.</summary>
    public long WatcherBytesMax { get; init; } = 1 << 30;

    /// <summary>Throws <see cref="ArgumentException"/> for a setting that is out of its bounds.</summary>
    public void Validate()
    {
        Require(StreamBytesMax, nameof(StreamBytesMax));
        Require(RecentRevisionsMax, nameof(RecentRevisionsMax));
        Require(RecentBytesMax, nameof(RecentBytesMax));
        Require(MissedChangesMax, nameof(MissedChangesMax));
        Require(MissedChangesTotal, nameof(MissedChangesTotal));
        Require(WatcherBytesMax, nameof(WatcherBytesMax));
    }

    private static void Require(long value, string setting)
    {
        if (value < 1)
        {
            throw new ArgumentException($"{setting} is {value}; it must be at least 1.", setting);
        }
    }
}
