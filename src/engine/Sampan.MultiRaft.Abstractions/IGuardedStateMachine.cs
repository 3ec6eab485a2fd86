using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// A state machine that checks its own state. It can refuse to serve, ask for the state of its leader, and take steps
/// that last for seconds. Unless a member says otherwise, only the thread that applies commands uses it.
/// </summary>
internal interface IGuardedStateMachine : IStateMachine
{
    /// <summary>Why no caller may get an answer or a result from this state; null if callers may. Any thread.</summary>
    StateRefusal? Refusal { get; }

    /// <summary>
    /// Whether its own storage has failed, for example on a full disk. It then has a <see cref="Refusal"/>, and keeps
    /// the commands that it has got. It gets no further entries or snapshots, and is not frozen. Each local read, and a
    /// timer of ten election timeouts, still lead to <see cref="EndStep"/>, which tries to end the pause. The replica
    /// votes and appends, but lets another voter lead.
    /// </summary>
    /// <remarks>
    /// If <see cref="IStateMachine.Install"/> throws <see cref="StorageFullException"/>, the replica pauses in the same
    /// way, and installs the snapshot again after a later local read or that timer.
    /// </remarks>
    bool IsPaused => false;

    /// <summary>Whether the replica accepts no more entries, because its store is about to stop. Any thread.</summary>
    bool IsClosing { get; }

    /// <summary>
    /// The last command that the replica had applied before its start, and that is therefore committed.
    /// </summary>
    LogId Recorded { get; }

    /// <summary>Whether freezing the state takes so long that other groups must not wait for it.</summary>
    bool IsLarge { get; }

    /// <summary>Why <see cref="TryBeginSnapshot"/> would return null; null if it is worth a try.</summary>
    string? SnapshotObjection { get; }

    /// <summary>
    /// Is called at the start if the state machine is paused, and so does not know its position. It will get the
    /// entries behind <paramref name="first"/>, and skips those that its state has. It must stay paused unless its
    /// position is from <paramref name="first"/> to <paramref name="last"/>, where the log ends.
    /// </summary>
    void StartWithin(ulong first, ulong last) => throw new NotSupportedException();

    /// <summary>Whether the whole state is inspected when this entry is applied.</summary>
    bool Inspects(ulong index, ReadOnlySpan<byte> command);

    /// <summary>Freezes the state. Returns null if a snapshot must not replace the log.</summary>
    ISnapshotWriter? TryBeginSnapshot();

    /// <summary>Runs a step of this state machine on another thread. An exception stops the store.</summary>
    void RunAside(Action step);

    /// <summary>
    /// Ends a step. Returns whether the replica should now ask its leader for a snapshot. An exception stops the group.
    /// </summary>
    bool EndStep();
}
