using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Snapshots;
using Sampan.MultiRaft.Stores;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>Creates hosts of replicas: bootstrapped, created by a message, or recovered.</summary>
internal sealed class ReplicaFactory
{
    private readonly StoreWorkers _store;
    private readonly IStateMachineFactory _machines;
    private readonly ISnapshotStorage _snapshots;
    private readonly GroupTable _table;
    private readonly WorkerShare _share;
    private readonly Prng _prng;
    private readonly TimeSpan _storedElectionTimeout;

    /// <summary>Creates the factory of one group worker, which owns <paramref name="prng"/>.</summary>
    public ReplicaFactory(
        StoreWorkers store,
        IStateMachineFactory machines,
        ISnapshotStorage snapshots,
        GroupTable table,
        WorkerShare share,
        Prng prng,
        TimeSpan storedElectionTimeout)
    {
        _share = share;
        _store = store;
        _machines = machines;
        _snapshots = snapshots;
        _table = table;
        _prng = prng;
        _storedElectionTimeout = storedElectionTimeout;
    }

    /// <summary>
    /// Creates a replica of a bootstrapped group; <paramref name="hadReplica"/> if the store had an earlier one.
    /// </summary>
    public ReplicaHost Bootstrap(
        GroupId group, ReplicaId replica, Configuration initial, bool hadReplica, GroupMailbox mailbox) =>
        MakeNew(group, replica, ReplicaState.Bootstrap(initial), hadReplica, mailbox);

    /// <summary>Creates a replica for a member's message. It waits for its first configuration.</summary>
    public ReplicaHost Blank(GroupId group, ReplicaId replica, bool hadReplica, GroupMailbox mailbox) =>
        MakeNew(group, replica, ReplicaState.Blank, hadReplica, mailbox);

    /// <summary>Creates a recovered replica; <paramref name="warnings"/> receives repaired problems.</summary>
    public ReplicaHost Recover(RecoveredGroup found, GroupMailbox mailbox, List<string> warnings)
    {
        var sound = _snapshots.Recover(found.Group, found.Snapshots, warnings);
        RepeatMarker(found, sound);
        var taken = sound
            .Select(snapshot => new TakenSnapshot(snapshot, _snapshots.HasState(found.Group, snapshot.Last)))
            .ToArray();
        var machine = CreateMachine(found.Group);
        if (machine.Machine is IGuardedStateMachine { IsPaused: true } paused)
        {
            // The log was compacted, and each snapshot was taken, only up to what the state had committed.
            var first = sound.Select(snapshot => snapshot.Last.Index).Where(index => index <= found.LastIndex)
                .Append(found.Base.Index).Max();
            paused.StartWithin(first, found.LastIndex);
            machine = machine with { AppliedIndex = first };
        }

        var recovery = ReplicaRecovery.From(found, taken, machine);
        var (thrown, snapshotBytes) = Install(found.Group, recovery);
        if (thrown is StorageDamagedException && (_machines as IAttachedFiles)?.HasAttached(found.Group) == true)
        {
            // Attached files are missing or damaged, so the snapshots count as if they had no state.
            warnings.Add($"group {found.Group}: its snapshot cannot be used: {thrown.Message}");
            recovery = ReplicaRecovery.From(found, [.. sound.Select(meta => new TakenSnapshot(meta, false))], machine);
            snapshotBytes = 0;
        }
        else if (thrown is StorageFullException && machine.Machine is IGuardedStateMachine)
        {
            warnings.Add($"group {found.Group}: its snapshot is installed when the disk has space: {thrown.Message}");
            recovery = recovery with { Applied = new LogId(0, machine.AppliedIndex) };
        }
        else if (thrown is not null)
        {
            var failure = $"the state machine failed to install {recovery.Applied}: {thrown.Message}";
            recovery = recovery with { Machine = recovery.Machine with { Failure = failure } };
        }

        if (recovery.Warning is { } warning)
        {
            warnings.Add($"group {found.Group}: {warning}");
        }

        var host = Make(found.Group, found.Replica, recovery, mailbox);
        Invariant.Holds(host.Queue is not null);
        host.Queue.SnapshotBytes = snapshotBytes;
        host.Queue.RecordedSnapshotIndex = sound.Count > 0 ? sound[^1].Last.Index : 0;
        foreach (var snapshot in sound)
        {
            _store.SnapshotWorker.Found(found.Group, snapshot.Last);
        }

        host.Recovered(sound, RecoveredConfigurations.CommitOf(found));
        if (thrown is StorageFullException full && recovery is { Install: { } later, Machine.Failure: null })
        {
            host.InstallLater(later, full);
        }

        return host;
    }

    /// <summary>
    /// Deletes the remains of a deleted replica at the start, in case the process stopped before they were deleted.
    /// </summary>
    public void Clear(GroupId group, List<string> warnings)
    {
        _snapshots.DeleteAll(group);
        if (DeleteMachine(group) is { } thrown)
        {
            warnings.Add($"group {group}: the old data of its state machine could not be deleted: {thrown.Message}");
        }
    }

    /// <summary>
    /// Deletes the snapshots, the public handle and the state machine of a deleted replica. The host is notified when
    /// the state machine is deleted.
    /// </summary>
    public void Forget(ReplicaHost host)
    {
        Invariant.Holds(host.Queue is not null);
        _table.Remove(host.Group);
        _store.SnapshotWorker.Forget(host.Group);
        _store.ApplyWorkers.Enqueue(new ApplyWork(host.Queue) { IsLast = true });
    }

    /// <summary>
    /// The log keeps the last two snapshot markers. If one of them belongs to a damaged snapshot, the marker of the
    /// intact one is written again, so that the next snapshot replaces the damaged one (E3). Reversed markers are
    /// written again too, so that it replaces the older one. The log writer's queue keeps the order.
    /// </summary>
    private void RepeatMarker(RecoveredGroup found, IReadOnlyList<SnapshotMeta> sound)
    {
        if (sound.Count == found.Snapshots.Count && !found.AreMarkersReversed)
        {
            return;
        }

        foreach (var snapshot in sound)
        {
            _store.LogWriter.Enqueue(
                new StoreRecord
                {
                    Kind = StoreRecordKind.SnapshotMark,
                    Group = found.Group,
                    Snapshot = snapshot,
                },
                waiter: null);
        }
    }

    private ReplicaHost MakeNew(
        GroupId group, ReplicaId replica, ReplicaState state, bool hadReplica, GroupMailbox mailbox)
    {
        var machine = CreateMachine(group);
        if (hadReplica && machine.Failure is null && machine.AppliedIndex > 0)
        {
            // The state machine of a former replica, which could not be deleted in time. Its tombstone allows it now.
            machine = DeleteMachine(group) is { } thrown
                ? CreatedMachine.Failed($"the data of a removed replica could not be deleted: {thrown.Message}")
                : CreateMachine(group);
        }

        return Make(group, replica, ReplicaRecovery.New(state, machine), mailbox);
    }

    private Exception? DeleteMachine(GroupId group) =>
        MachineCall.Try((_machines, group), static given => given._machines.Delete(given.group));

    private CreatedMachine CreateMachine(GroupId group) => CreatedMachine.By(_machines, group);

    // Installs the snapshot that the recovery names, if any. Returns the state machine's exception and the size.
    private (Exception? Thrown, long LengthBytes) Install(GroupId group, ReplicaRecovery recovery)
    {
        if (recovery is not { Install: { } installed, Machine.Failure: null })
        {
            return (null, 0);
        }

        using var source = new GuardedSource(_snapshots.Open(group, installed.Last));
        var thrown = MachineCall.Try(
            (recovery.Machine.Machine, source), static given => given.Machine.Install(given.source));
        source.Fault.ThrowIfAny();
        return (thrown, source.Files.Sum(file => file.LengthBytes));
    }

    private ReplicaHost Make(GroupId group, ReplicaId replica, ReplicaRecovery recovery, GroupMailbox mailbox)
    {
        var state = recovery.State;
        var machine = recovery.Machine;
        var failure = machine.Failure;
        var options = _store.Options.OfReplica(group, replica, _storedElectionTimeout) with
        {
            SendsStateToLearners = machine.Machine is IGuardedStateMachine,
        };
        var host = new ReplicaHost(_store, mailbox, _share, options, state, _prng.Fork());
        host.Queue = new ApplyQueue(
            host, machine.Machine, recovery.Applied, ConfigurationAt(state, recovery.Applied.Index))
        {
            // A state machine with its own data does not tell the time. A later one is safe in snapshots (I-10).
            TimeTicks = recovery.Install?.TimeTicks ?? (recovery.Applied.Index > 0 ? state.TimeTicks : 0),
            CompleteSnapshotIndex = state.Snapshot?.Last.Index ?? 0,
            IsFailed = failure is not null,
        };
        if (failure is not null)
        {
            host.Fail(failure);
        }

        _table.Add(host.Handle);
        return host;
    }

    private static ConfigurationEntry ConfigurationAt(ReplicaState state, ulong index)
    {
        var found = state.Configurations[0];
        foreach (var entry in state.Configurations)
        {
            found = entry.Index <= index ? entry : found;
        }

        return found;
    }
}
