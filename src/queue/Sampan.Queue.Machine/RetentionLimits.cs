namespace Sampan.Queue.Machine;

/// <summary>How long a partition keeps its messages, and how many bytes of them. -1 means no limit.</summary>
internal readonly record struct RetentionLimits(long AgeMilliseconds, long SizeBytes);
