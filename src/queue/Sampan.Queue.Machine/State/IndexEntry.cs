namespace Sampan.Queue.Machine.State;

/// <summary>A section of a file: where its first batch is, and the highest timestamp of its batches.</summary>
internal readonly record struct IndexEntry(long Offset, int PositionBytes, long MaxTimestamp);
