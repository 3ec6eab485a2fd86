namespace Sampan.Queue.Machine;

/// <summary>One batch that has passed <see cref="RecordBatch.Check"/>, and the partition that gets it.</summary>
internal readonly record struct PartitionBatch(PartitionId Partition, ReadOnlyMemory<byte> Batch);
