namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The members of a consumer group in one generation. The object never changes.</summary>
/// <param name="Revision">Rises with each membership of the group, also when only a static member is replaced.</param>
/// <param name="Generation">Rises with each rebalance.</param>
/// <param name="ProtocolType">The kind of the members; empty if the group never had one.</param>
/// <param name="Protocol">The protocol that the members use; empty without members.</param>
/// <param name="Members">The members. The first one assigns the partitions; Kafka calls it the leader.</param>
internal sealed record Membership(
    long Revision, int Generation, string ProtocolType, string Protocol, Consumer[] Members)
{
    /// <summary>The membership of a consumer group that never had a member.</summary>
    public static Membership None { get; } = new(0, 0, string.Empty, string.Empty, []);

    /// <summary>Whether no member uses the consumer protocol (KIP-848).</summary>
    public bool IsClassic() => Array.TrueForAll(Members, member => member.Share is null || member.IsClassic());

    /// <summary>Returns the topics that the members read, or null if a member's metadata does not tell.</summary>
    public SortedSet<string>? FindTopics()
    {
        var topics = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var member in Members)
        {
            if (ProtocolType is not ConsumerProtocol.ConsumerType
                || (member.Share?.ListTopics() ?? member.FindProtocol(Protocol)?.FindTopics()) is not { } own)
            {
                return null;
            }

            topics.UnionWith(own);
        }

        return topics;
    }
}
