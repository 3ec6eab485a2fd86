namespace Sampan.Queue.Kafka.Requests;

/// <summary>The partitions of one topic in a request.</summary>
internal readonly record struct TopicPartitions<T>(string Name, List<T> Partitions)
    where T : RequestedPartition;
