namespace Sampan.Queue.Machine;

/// <summary>Copies of messages of a source partition, for one target partition.</summary>
/// <param name="Target">The partition that gets the batch.</param>
/// <param name="StartOffset">The offset of the first message in the source.</param>
/// <param name="EndOffset">The offset after the last message in the source.</param>
/// <param name="Batch">The messages, in a batch without a producer.</param>
internal readonly record struct DeliveredBatch(
    PartitionId Target, long StartOffset, long EndOffset, ReadOnlyMemory<byte> Batch);
