namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The stored form of a member's partitions in one topic.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Id">The ID of the topic.</param>
/// <param name="Partitions">The partitions, in ascending order.</param>
internal sealed record AssignedTopic(string Topic, long Id, int[] Partitions)
{
    /// <summary>Groups partitions by their topic.</summary>
    public static AssignedTopic[] Pack(IEnumerable<AssignedPartition> partitions) =>
    [
        .. partitions.OrderBy(one => one.TopicId).GroupBy(one => (one.Topic, one.TopicId), one => one.Number)
            .Select(same => new AssignedTopic(same.Key.Topic, same.Key.TopicId, [.. same.Order()])),
    ];

    /// <summary>Lists the partitions of some topics.</summary>
    public static IEnumerable<AssignedPartition> Unpack(IEnumerable<AssignedTopic> topics) => topics.SelectMany(
        topic => topic.Partitions.Select(number => new AssignedPartition(topic.Topic, topic.Id, number)));
}
