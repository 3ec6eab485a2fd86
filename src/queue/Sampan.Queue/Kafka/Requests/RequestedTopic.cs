namespace Sampan.Queue.Kafka.Requests;

/// <summary>The partitions of one topic in a request.</summary>
internal readonly record struct RequestedTopic<T>(string Name, List<T> Partitions)
    where T : RequestedPartition;
