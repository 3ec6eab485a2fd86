using Sampan.Guarding;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>Tells the engine that a <see cref="GuardedMachine{TState}"/> keeps its state on disk.</summary>
internal sealed class GuardedDiskMachine<TState>(GuardedParts<TState> parts, DiskStorage<TState> disk)
    : GuardedMachine<TState>(parts, disk), IDurableStateMachine, IGuardedStateMachine
    where TState : class, new()
{
    /// <inheritdoc/>
    public ulong DurableIndex => disk.AllowCompaction();

    /// <inheritdoc/>
    public long MeasureState() => disk.Measure();

    /// <inheritdoc/>
    public void StartWithin(ulong first, ulong last) => disk.StartWithin(first, last);
}
