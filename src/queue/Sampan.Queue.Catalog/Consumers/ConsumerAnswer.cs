namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The answer to a request that can wait: a join, a sync or a leave.</summary>
/// <param name="Ticket">The number that the caller gave the request.</param>
/// <param name="Error">The outcome.</param>
internal sealed record ConsumerAnswer(long Ticket, ConsumerError Error)
{
    /// <summary>The ID of the member.</summary>
    public string MemberId { get; init; } = string.Empty;

    /// <summary>The generation; -1 after an error.</summary>
    public int Generation { get; init; } = -1;

    /// <summary>The protocol type of the consumer group; null after an error.</summary>
    public string? ProtocolType { get; init; }

    /// <summary>The protocol of the generation; null after an error.</summary>
    public string? Protocol { get; init; }

    /// <summary>After a join, the ID of the member that assigns the partitions.</summary>
    public string Leader { get; init; } = string.Empty;

    /// <summary>After a join of that member, all members.</summary>
    public IReadOnlyList<Consumer> Members { get; init; } = [];

    /// <summary>
    /// After a restart of that member, its former ID; otherwise null. The assignment stays, so it must not assign.
    /// </summary>
    public string? FormerLeader { get; init; }

    /// <summary>After a sync, the partitions of the member.</summary>
    public ReadOnlyMemory<byte> Assignment { get; init; }

    /// <summary>In the consumer protocol, the partitions of the member; null if it knows them.</summary>
    public AssignedTopic[]? Assigned { get; init; }

    /// <summary>In the consumer protocol, whether the member has exactly the partitions that it is to get.</summary>
    public bool IsSettled { get; init; }

    /// <summary>In the consumer protocol, the explanation of an error.</summary>
    public string? Message { get; init; }
}
