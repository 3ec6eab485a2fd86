namespace Sampan.Queue.Machine;

/// <summary>The result for one batch of an append, or for one partition of a trim.</summary>
/// <param name="Outcome">What happened.</param>
/// <param name="Offset">The offset of the batch's first message; -1 for a refused batch and for a trim.</param>
/// <param name="StartOffset">The offset of the partition's first message after the command.</param>
internal readonly record struct PartitionResult(QueueOutcome Outcome, long Offset, long StartOffset);
