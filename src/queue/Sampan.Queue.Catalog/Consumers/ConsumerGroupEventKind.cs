namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The kinds of <see cref="ConsumerGroupEvent"/>.</summary>
internal enum ConsumerGroupEventKind
{
    /// <summary>All members must join again.</summary>
    RebalanceBegan,

    /// <summary>The members have got their partitions.</summary>
    RebalanceEnded,

    /// <summary>The coordinator has removed a member that did not ask to leave.</summary>
    Expelled,

    /// <summary>A consumer cannot join, and a retry does not help.</summary>
    JoinRefused,

    /// <summary>A consumer group cannot store offsets, because of a limit of the cluster.</summary>
    CommitRefused,
}
