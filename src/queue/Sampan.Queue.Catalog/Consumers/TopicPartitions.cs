namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Some partitions of one topic.</summary>
/// <param name="Topic">The name of the topic.</param>
/// <param name="Partitions">The partitions.</param>
internal sealed record TopicPartitions(string Topic, int[] Partitions);
