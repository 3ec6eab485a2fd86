using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog.Queries;

/// <summary>A consumer group, for administrators.</summary>
/// <param name="Name">The name.</param>
/// <param name="Members">The number of members after the last complete rebalance.</param>
/// <param name="Topics">The committed offsets, ordered by topic and partition.</param>
internal sealed record ConsumerGroupSummary(string Name, int Members, TopicOffsets[] Topics)
{
    /// <summary>The members; null in a list of all groups.</summary>
    public PartitionOwner[]? Owners { get; init; }

    /// <summary>Returns the topics with their offsets, including those that are read without a commit so far.</summary>
    public IEnumerable<TopicOffsets> ListTopics() => Topics.UnionBy(
        (Owners ?? []).SelectMany(owner => owner.Topics).Select(read => new TopicOffsets(read.Topic, [])),
        topic => topic.Topic,
        StringComparer.Ordinal);

    /// <summary>Returns the name of the member that has a partition, or says that there is none.</summary>
    public string DescribeOwner(string topic, int partition) => Array.Find(
        Owners ?? [],
        owner => owner.Topics.Any(
            one => string.Equals(one.Topic, topic, StringComparison.Ordinal) && one.Partitions.Contains(partition)))
        ?.Name ?? "none";
}
