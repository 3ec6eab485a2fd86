namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A decision of the coordinator, for the log.</summary>
/// <param name="Kind">What has happened.</param>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="Consumer">The consumer that caused it; null for a commit and at the end of a rebalance.</param>
/// <param name="Detail">What the consumer did, such as "left", or the result of the rebalance.</param>
internal sealed record ConsumerGroupEvent(ConsumerGroupEventKind Kind, string Group, Consumer? Consumer, string Detail);
