namespace Sampan.Queue.Machine;

/// <summary>
/// Where a read ended. The next read from this offset needs no search. A read ignores the default value, and a cursor
/// of another partition or offset.
/// </summary>
internal readonly record struct ReadCursor(PartitionId Partition, long Offset, long FileOffset, int PositionBytes);
