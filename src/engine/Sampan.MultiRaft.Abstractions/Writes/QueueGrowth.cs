namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>How the queue of a <see cref="WriteGate"/> has grown since it last failed to grow.</summary>
/// <param name="Ticks">The ticks in which it has grown although the window did not.</param>
/// <param name="Writes">The writes that it has gained.</param>
internal readonly record struct QueueGrowth(int Ticks, int Writes);
