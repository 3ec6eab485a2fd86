namespace Sampan.Queue.Machine;

/// <summary>How long a partition keeps its messages, and how many bytes of them. -1 means no limit.</summary>
/// <param name="AgeMilliseconds">The age at which messages are deleted.</param>
/// <param name="SizeBytes">The size above which the oldest messages are deleted.</param>
/// <param name="HeldOffset">Messages from this offset on are not deleted for their age.</param>
internal readonly record struct RetentionLimits(long AgeMilliseconds, long SizeBytes, long HeldOffset = long.MaxValue);
