using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Keeps the state of a <see cref="GuardedMachine{TState}"/>, in memory or on disk. Only the thread that applies
/// commands uses it.
/// </summary>
internal interface IStateStorage
{
    /// <inheritdoc cref="IGuardedStateMachine.IsLarge"/>
    bool IsLarge { get; }

    /// <summary>Why a snapshot could not restore the state; null if it probably can.</summary>
    string? Objection { get; }

    /// <summary>Opens the state, unless it is open or paused.</summary>
    void EnsureOpen();

    /// <summary>Pauses the group if an exception of a command comes from the storage. Returns whether it has.</summary>
    bool TryPause(Exception failure);

    /// <summary>Tries to end a pause. The state then has all entries that <see cref="Applied"/> has reported.</summary>
    void MaybeResume();

    /// <summary>Follows an entry. The type is null unless a command has run.</summary>
    void Applied(in Command entry, StoredType? type, byte[] result);

    /// <summary>Follows the entries of one call, which end at this index and time.</summary>
    void EndBatch(ulong index, long timeTicks);

    /// <summary>Ends a step of the state machine.</summary>
    void EndStep();

    /// <summary>Returns the digest of the state now. It is empty if there is none.</summary>
    StateDigest Digest();

    /// <summary>Adds a check to the facts of the replica, and computes its digest now or later.</summary>
    /// <param name="check">The check, without a digest.</param>
    /// <param name="isAwaited">Whether a replica does not serve until it has the digest.</param>
    void Check(StateCheck check, bool isAwaited);

    /// <summary>Freezes the state for a backup, or throws why it cannot.</summary>
    ISnapshotWriter BeginBackup();

    /// <inheritdoc cref="IGuardedStateMachine.TryBeginSnapshot"/>
    ISnapshotWriter? TryBeginSnapshot();

    /// <summary>Replaces the state and the sessions, and tells the <see cref="ReplayCheck"/>.</summary>
    void Install(ISnapshotSource snapshot);
}
