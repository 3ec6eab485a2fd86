namespace Sampan.Queue.Machine;

/// <summary>Deletes the first messages of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">Messages below this offset are deleted; -1 deletes all.</param>
/// <param name="ClosesFile">Whether the open file is closed, so that it can be deleted when it is too old.</param>
internal readonly record struct PartitionTrim(PartitionId Partition, long Offset, bool ClosesFile = false);
