using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Snapshots;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>The initial state of a replica, from its log, its intact snapshots and its state machine.</summary>
/// <param name="State">The initial state of the core.</param>
/// <param name="Machine">Its state machine, or the reason why it failed.</param>
/// <param name="Install">The snapshot to install in the state machine; null for none.</param>
/// <param name="Applied">The position that the state machine has applied after that.</param>
/// <param name="Warning">Why the replica needs a snapshot of its leader, if that is unexpected; otherwise null.</param>
internal readonly record struct ReplicaRecovery(
    ReplicaState State, CreatedMachine Machine, SnapshotMeta? Install, LogId Applied, string? Warning)
{
    private const string NotNew = "contains data, but its replica is new: delete the data of the removed replica first";

    /// <summary>
    /// A snapshot is usable if it contains the state and the log continues behind it. With a usable snapshot, or with a
    /// log that reaches back to the applied index, the replica starts with its complete state. Without, it votes and
    /// acknowledges, because its log is intact, and requests a snapshot at or above its base. Throws
    /// <see cref="StorageDamagedException"/> if the state machine is ahead of the log: the log never had these entries
    /// or lost them (E7). Only if the log says that the replica is new, the state machine is wrong.
    /// </summary>
    public static ReplicaRecovery From(
        RecoveredGroup found, IReadOnlyList<TakenSnapshot> sound, in CreatedMachine created)
    {
        var machine = created;
        if (machine.AppliedIndex > found.LastIndex)
        {
            machine = found.LastIndex == 0 && found.HardState.Commit == 0
                ? CreatedMachine.Failed($"the state machine of group {found.Group} {NotNew}")
                : throw new StorageDamagedException(
                    $"the state machine of group {found.Group} has applied index {machine.AppliedIndex}, but the log "
                    + $"ends at {found.LastIndex}: one of them belongs to another data directory, or the log lost "
                    + "entries");
        }

        SnapshotMeta? usable = null;
        var timeTicks = found.TimeTicks;
        foreach (var (snapshot, hasState) in sound)
        {
            if (snapshot.Last.Index >= found.Base.Index && snapshot.Last.Index <= found.LastIndex)
            {
                usable = hasState ? snapshot : usable;
                timeTicks = Math.Max(timeTicks, snapshot.TimeTicks);
            }
        }

        var install = usable is not null && usable.Last.Index > machine.AppliedIndex ? usable : null;
        var isWhole = install is not null || machine.AppliedIndex >= found.Base.Index;
        var applied = install?.Last ?? IdAt(found, machine.AppliedIndex);
        var configurations = RecoveredConfigurations.Of(found);
        var state = new ReplicaState
        {
            HardState = found.HardState with { Commit = CommitOf(found, machine.Machine) },
            Base = found.Base,
            TermRuns = found.TermRuns,
            LastIndex = found.LastIndex,
            Configurations = configurations,
            Snapshot = usable,
            AppliedIndex = applied.Index,
            TimeTicks = timeTicks,
            NeedSnapshotIndex = isWhole ? 0 : Math.Max(found.Base.Index, configurations[0].Index),
        };
        var recovery = new ReplicaRecovery(state, machine, install, applied, Warning: null);
        return isWhole || machine.Failure is not null || sound.All(snapshot => snapshot.HasState)
            ? recovery
            : recovery.WithOldData(found.Replica);
    }

    /// <summary>
    /// The log was compacted because the state machine kept the state, but its data is older now. It needs a snapshot
    /// from the leader. The only voter would wait forever, so its group stops.
    /// </summary>
    private ReplicaRecovery WithOldData(ReplicaId self)
    {
        var problem = $"the data of its state machine is older than its log: it ends at index {Machine.AppliedIndex}, "
            + $"and the log continues after {State.Base.Index}";
        var isOnlyVoter = State.Configurations[^1].Configuration is { IsJoint: false, Voters: [var voter] }
            && voter == self;
        return isOnlyVoter
            ? this with
            {
                Machine = Machine with { Failure = $"{problem}. No other voter has the state, so restore this data" },
            }
            : this with { Warning = $"{problem}. It needs a snapshot from its leader" };
    }

    /// <summary>
    /// The initial state of a new replica. Its state machine must be new, too; otherwise the deletion of the last one
    /// did not finish.
    /// </summary>
    public static ReplicaRecovery New(ReplicaState state, in CreatedMachine machine) => new(
        state,
        machine.AppliedIndex == 0 ? machine : CreatedMachine.Failed($"its state machine {NotNew}"),
        null,
        LogId.Zero,
        Warning: null);

    // The stored commit index can be older than what the replica has applied and answered.
    private static ulong CommitOf(RecoveredGroup found, IStateMachine machine)
    {
        var stored = RecoveredConfigurations.CommitOf(found);
        var recorded = (machine as IGuardedStateMachine)?.Recorded ?? LogId.Zero;
        var isInLog = recorded.Index <= found.LastIndex && IdAt(found, recorded.Index) == recorded;
        return isInLog ? Math.Max(stored, recorded.Index) : stored;
    }

    // The term is known from the base on. Below, a snapshot replaces the state anyway.
    private static LogId IdAt(RecoveredGroup found, ulong index)
    {
        var term = index == found.Base.Index ? found.Base.Term : 0;
        foreach (var run in found.TermRuns)
        {
            term = run.Index <= index ? run.Term : term;
        }

        return new LogId(term, index);
    }
}
