namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A consumer asks to be a member of the next generation.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="ProtocolType">The kind of the consumer. All members have the same one.</param>
/// <param name="Consumer">The consumer, without an assignment. Its ID is empty if it has none yet.</param>
/// <param name="GetsIdFirst">
/// Whether a consumer without an ID gets one, and joins with a second request. A lost answer then leaves no member
/// behind for which each rebalance would wait.
/// </param>
internal sealed record JoinRequest(string Group, string ProtocolType, Consumer Consumer, bool GetsIdFirst)
{
    /// <summary>How long the first rebalance of an empty group waits for another consumer after this one.</summary>
    public TimeSpan InitialDelay { get; init; }

    /// <summary>Why the consumer joins, in its own words. Only some clients send it.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether the catalog lacks this group and has no room for another one.</summary>
    public bool IsCatalogFull { get; init; }
}
