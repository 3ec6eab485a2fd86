namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// A state machine that keeps its state on disk and reports how much of it is durable. The log is compacted up to that
/// index without a snapshot. The whole state is written only if a follower needs it, or for
/// <see cref="IRaftGroup.TakeSnapshotAsync"/>. A follower's copy is deleted soon after <see cref="DurableIndex"/> has
/// reached it, there and on the leader.
/// </summary>
/// <remarks>
/// <para>
/// The state machine makes its state durable regularly, by its own rules: the log of the group grows until
/// <see cref="DurableIndex"/> rises. The log is compacted after 16 MiB of entries, or earlier if the options
/// <c>SnapshotEntries</c> and <c>SnapshotLogBytes</c> say so. When such writes end, almost the whole log is deleted.
/// </para>
/// <para>
/// It may wait for the disk in its methods: it shares its threads only with state machines of this kind. On a
/// busy store, commands for which no caller or read waits there are applied together, up to 100 ms later.
/// </para>
/// <para>
/// If a replica starts with data that is older than its log, it gets a snapshot from its leader. A group whose only
/// voter is this replica stops instead, until its data is restored.
/// </para>
/// </remarks>
public interface IDurableStateMachine : IStateMachine
{
    /// <summary>
    /// The value that <see cref="IStateMachine.AppliedIndex"/> would have after a power failure now. Entries up to it
    /// may be deleted at any time after the call, so it never decreases, and it is never above the last applied index.
    /// After <see cref="IStateMachine.Install"/> it includes the snapshot only when that state is durable. The thread
    /// that calls <see cref="IStateMachine.Apply"/> reads it, often, so it must not use the disk. An exception stops
    /// the group on this store.
    /// </summary>
    ulong DurableIndex { get; }

    /// <summary>
    /// Estimates how many bytes a member would receive with a snapshot. The log keeps the entries that a member lacks
    /// until they are larger than this and than the last snapshot with the state. It is called at the start and before
    /// each compaction, never at the same time as <see cref="IStateMachine.Apply"/>, and may use the disk.
    /// </summary>
    long MeasureState() => 0;
}
