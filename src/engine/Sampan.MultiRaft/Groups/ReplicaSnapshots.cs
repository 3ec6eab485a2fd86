using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Snapshots;
using Sampan.MultiRaft.Stores;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Manages the snapshots of a replica: received ones, local ones and the log compaction that they allow, and those that
/// members wait for.
/// </summary>
internal sealed class ReplicaSnapshots
{
    private readonly StoreWorkers _store;
    private readonly ReplicaHost _host;
    private readonly RaftReplica _core;
    private readonly SnapshotSends _sends = new();
    private SnapshotMeta? _older;
    private SnapshotMeta? _newer;

    // Last index of the newest snapshot that was accepted or whose marker is being written. Two snapshots that are
    // written at the same time may finish in any order, and the log keeps the last two markers.
    private ulong _markedIndex;

    // Last index of the newest snapshot that was accepted from a leader.
    private ulong _receivedIndex;

    // Last index of a snapshot that was requested for a member and is not complete.
    private ulong _askedIndex;

    /// <summary>Creates it without snapshots.</summary>
    public ReplicaSnapshots(StoreWorkers store, WorkerShare share, ReplicaHost host, RaftReplica core)
    {
        _store = store;
        _host = host;
        _core = core;
        Compaction = new LogCompaction(store, share.Worker, host, core);
    }

    /// <summary>The compaction of the log.</summary>
    public LogCompaction Compaction { get; }

    /// <summary>Whether the state machine freezes or writes a snapshot that a member waits for.</summary>
    public bool IsTakingWanted { get; private set; }

    /// <summary>At start: the sound snapshots of the group, ascending.</summary>
    public void Recovered(IReadOnlyList<SnapshotMeta> snapshots)
    {
        _newer = snapshots.Count > 0 ? snapshots[^1] : null;
        _older = snapshots.Count > 1 ? snapshots[^2] : null;
        if (_older is not { Last.Index: var index } || _newer is null || index > _core.AppliedIndex)
        {
            return;
        }

        // The log may have kept entries for a member, and a group at rest takes no further snapshot.
        var margin = Math.Min(_store.Options.CompactionMarginEntries, _newer.Last.Index - index);
        if (index >= _core.FirstIndex + margin)
        {
            Invariant.Holds(_host.Queue is not null);
            _core.StateDurable(index, firstSnapshotIndex: 0);
            AllowCompaction(_older, margin, _host.Queue.MeasureState());
        }
    }

    /// <summary>Processes the completions of the snapshot worker.</summary>
    public void Take(Completed completed, Instant now)
    {
        if (completed.SnapshotWritten is not null)
        {
            IsTakingWanted = false;
            RecordOrDrop(completed.SnapshotWritten);
        }

        if (completed.WantedSnapshot != WantedSnapshot.Unchanged)
        {
            IsTakingWanted = completed.WantedSnapshot == WantedSnapshot.Begun;
        }

        if (completed.WantedSnapshot == WantedSnapshot.Impossible && _core.SnapshotImpossible())
        {
            // The next learner needs an answer of its own.
            _askedIndex = 0;
        }

        if (completed.SnapshotTaken is { } taken)
        {
            Record(taken);
        }

        if (completed.DroppedStateIndex > 0)
        {
            _core.StateDurable(completed.DroppedStateIndex, completed.DroppedStateIndex + 1);
        }

        foreach (var result in completed.SnapshotResults)
        {
            TakeResult(result);
        }

        foreach (var message in completed.ReceivedSnapshots)
        {
            Step(message, now);
        }

        // A later snapshot may be on its way to the state machine.
        if (completed.WrongIndex >= _receivedIndex)
        {
            _host.Hibernation.Wake(now);
            _core.AskForSnapshot();
        }
    }

    /// <summary>Discards the snapshots of a stopped replica.</summary>
    public void Refuse(Completed completed, string failure)
    {
        if (completed.SnapshotWritten is not null)
        {
            _store.SnapshotWorker.Overtaken(_host.Group, completed.SnapshotWritten.Last, failure);
        }

        foreach (var message in completed.ReceivedSnapshots)
        {
            Invariant.Holds(message.Snapshot is not null);
            _store.SnapshotWorker.Discard(_host.Group, message.Snapshot.Last);
        }
    }

    private void Step(Message message, Instant now)
    {
        Invariant.Holds(message.Snapshot is not null);
        // The check at the start of the transfer may be outdated.
        if (_core.ObjectionTo(message, now) is { } objection)
        {
            _store.Observer.OnRemark($"a snapshot of group {_host.Group} is not taken: {objection}");
        }
        else
        {
            _core.Step(message, now);
        }

        if (ReferenceEquals(_core.AcceptedSnapshot, message.Snapshot))
        {
            _store.SnapshotWorker.Accepted(_host.Group, message.Snapshot.Last);
            _store.Observer.OnSnapshot(_host.Group, SnapshotEventKind.Received);
            _older = null;
            _newer = message.Snapshot;
            _markedIndex = _receivedIndex = message.Snapshot.Last.Index;
        }
        else
        {
            _store.SnapshotWorker.Discard(_host.Group, message.Snapshot.Last);
        }
    }

    /// <summary>
    /// Records a written snapshot in the log, unless a newer one was accepted in the meantime: markers are in ascending
    /// order, and the log keeps the last two.
    /// </summary>
    private void RecordOrDrop(SnapshotMeta written)
    {
        if (written.Last.Index < Math.Max(_newer?.Last.Index ?? 0, _markedIndex))
        {
            _store.SnapshotWorker.Overtaken(_host.Group, written.Last, failure: null);
            return;
        }

        _markedIndex = written.Last.Index;
        _store.LogWriter.Enqueue(
            new StoreRecord { Kind = StoreRecordKind.SnapshotMark, Group = _host.Group, Snapshot = written },
            _store.SnapshotWorker);
    }

    /// <summary>
    /// Processes a recorded snapshot. The core never learns of one without state, so it never sends it. Two newer
    /// snapshots replace the last one with the state, which is then requested again when a member needs it.
    /// </summary>
    private void Record(TakenSnapshot taken)
    {
        _store.Observer.OnSnapshot(_host.Group, SnapshotEventKind.Taken);
        if (taken.HasState)
        {
            _askedIndex = 0;
            _core.SnapshotTaken(taken.Meta);
        }

        CompactBehind(taken);
        if (!taken.HasState)
        {
            _core.StateDurable(taken.Meta.Last.Index, _older?.Last.Index ?? 0);
        }
    }

    /// <summary>
    /// Allows a compaction to the older of two local snapshots (I-30), less a margin for followers that lag a little
    /// (E3). The margin ends at that snapshot's configuration, which is then in force at the new base. It also ends at
    /// the snapshot before that, because the bytes between two snapshots are limited and entries may be large.
    /// </summary>
    private void CompactBehind(TakenSnapshot taken)
    {
        if (_newer is not null && taken.Meta.Last.Index <= _newer.Last.Index)
        {
            // It replaced a damaged snapshot, or a received one was accepted in the meantime.
            return;
        }

        var before = _older?.Last.Index ?? 0;
        _older = _newer;
        _newer = taken.Meta;
        if (_older is not null)
        {
            var marginMax = taken.IsFinal ? 0 : _store.Options.CompactionMarginEntries;
            AllowCompaction(_older, Math.Min(marginMax, _older.Last.Index - before), taken.StateBytes);
        }
    }

    private void AllowCompaction(SnapshotMeta older, ulong margin, long stateBytes)
    {
        if (older.Last.Index > margin)
        {
            Compaction.Allow(Math.Max(older.Last.Index - margin, older.Configuration.Index), stateBytes);
        }
    }

    private void TakeResult(SnapshotResult result)
    {
        if (result.IsUnreadable && _host.Queue is not null)
        {
            _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue)
            {
                SnapshotEnd = SnapshotEnd.Unreadable,
                SnapshotIndex = result.Message.Snapshot?.Last.Index ?? 0,
            });
        }

        if (_sends.TryEnd(result.Message))
        {
            _core.SnapshotSent(result.Message.To, result.Succeeded);
            _store.Observer.OnSnapshot(
                _host.Group, result.Succeeded ? SnapshotEventKind.Sent : SnapshotEventKind.Unsent);
        }
    }

    /// <summary>Sends a snapshot on request of the core. Fails for an unknown store, or a wrong state.</summary>
    public void Send(StoreId store, Message message)
    {
        if (store.Value == 0 || _host.Queue?.Guarded?.Refusal?.IsWrong == true)
        {
            _core.SnapshotSent(message.To, succeeded: false);
            return;
        }

        _sends.Begin(message);
        _store.SnapshotWorker.Send(_host, store, message);
    }

    /// <summary>
    /// Aborts transfers that the core does not wait for, because it lost leadership or the member caught up.
    /// </summary>
    public void CancelAbandoned()
    {
        foreach (var message in _sends.TakeAbandoned(
            replica => !_host.HasFailed && _core.IsSendingSnapshot(replica)))
        {
            _store.SnapshotWorker.Cancel(_host, message);
        }
    }

    /// <summary>
    /// Takes a snapshot that a member needs and that does not exist yet, as soon as the state machine has applied
    /// enough.
    /// </summary>
    public void TakeWanted()
    {
        var wanted = _core.WantedSnapshotIndex;
        if (wanted > _askedIndex && wanted <= _core.AppliedIndex)
        {
            Invariant.Holds(_host.Queue is not null);
            _askedIndex = wanted;
            _store.ApplyWorkers.Enqueue(new ApplyWork(_host.Queue) { SnapshotWanted = wanted });
        }
    }
}
