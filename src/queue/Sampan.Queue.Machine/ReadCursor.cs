namespace Sampan.Queue.Machine;

/// <summary>
/// Where a read ended. The next read from this offset needs no search. A read ignores the default value, and a cursor
/// of another partition, offset or file.
/// </summary>
internal readonly record struct ReadCursor(long Offset, string? File, int PositionBytes);
