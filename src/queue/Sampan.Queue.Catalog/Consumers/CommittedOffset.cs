namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Where a consumer group continues in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset of the next message.</param>
/// <param name="Metadata">A text of the consumer; usually empty.</param>
internal sealed record CommittedOffset(int Partition, long Offset, string Metadata);
