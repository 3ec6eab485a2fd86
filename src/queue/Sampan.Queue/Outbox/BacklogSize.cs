namespace Sampan.Queue.Outbox;

/// <summary>The messages of writes that wait, as <see cref="BacklogLimits.Weigh"/> counts them.</summary>
/// <param name="RelayBytes">The rows that the relay has not reached.</param>
/// <param name="HeldTopics">The rows that the relay has skipped, for each topic.</param>
internal readonly record struct BacklogSize(long RelayBytes, (string Name, long Bytes)[] HeldTopics)
{
    /// <summary>That of a member without the relay.</summary>
    public static BacklogSize None => new(0, []);

    /// <summary>All rows.</summary>
    public long TotalBytes => RelayBytes + HeldTopics.Sum(topic => topic.Bytes);
}
