namespace Sampan.Queue.Catalog.Consumers;

/// <summary>What a consumer group is doing. Kafka's clients show these names.</summary>
internal enum GroupPhase
{
    /// <summary>It has no members.</summary>
    Empty = 0,

    /// <summary>The coordinator waits until all members have joined again.</summary>
    PreparingRebalance = 1,

    /// <summary>The coordinator waits for the assignments, and then until the catalog has stored them.</summary>
    CompletingRebalance = 2,

    /// <summary>The members have their partitions.</summary>
    Stable = 3,

    /// <summary>Some partitions are moving, while the members read the others (KIP-848).</summary>
    Reconciling = 4,
}
