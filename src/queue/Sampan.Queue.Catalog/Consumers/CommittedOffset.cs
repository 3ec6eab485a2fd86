namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Where a consumer group continues in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset of the next message.</param>
/// <param name="Metadata">A text of the consumer; usually empty.</param>
/// <param name="LeaderEpoch">The leader epoch that the consumer has sent, or -1. Only clients use it.</param>
internal sealed record CommittedOffset(int Partition, long Offset, string Metadata, int LeaderEpoch = -1);
