using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Applying;
using Sampan.MultiRaft.Requests;
using Sampan.Raft;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Groups;

/// <content>
/// Distributes the parts of a <see cref="Ready"/>: to transport, log, state machine, log reader and observers.
/// </content>
internal sealed partial class ReplicaHost
{
    /// <summary>
    /// Takes the core's output and distributes it; <paramref name="capacity"/> is the number of bytes that the log
    /// accepts.
    /// </summary>
    public void Route(long capacity, bool endOfRound, Instant now)
    {
        _snapshots.CancelAbandoned();
        if (_failure is not null)
        {
            RouteRemovalQuery(now);
            return;
        }

        _snapshots.TakeWanted();
        _snapshots.Compaction.Continue(now);
        var budget = new ReadyBudget(
            Math.Max(capacity, 0),
            (int)Math.Clamp(_applies.Budget, 0, int.MaxValue),
            EndOfRound: _notices.TryRelease(now) && endOfRound)
        {
            IsWithoutEntries = _store.LogWriter.MustSaveSpace,
        };
        if (!_core.TakeReady(_ready, budget, now))
        {
            // There may be space for entries that were committed before.
            _applies.Pump();
            return;
        }

        _statusDirty = true;
        foreach (var happened in _ready.Events)
        {
            Observe(happened, now);
            _store.Observer.OnRaftEvent(Group, happened);
        }

        foreach (var message in _ready.Outgoing)
        {
            Send(message);
        }

        if (_ready.Persist is not null)
        {
            Persist(_ready.Persist);
        }

        foreach (var wanted in _ready.Wanted)
        {
            _store.LogReader.Enqueue(this, wanted.Peer, wanted.Range, _store.Options.ReadBytesMax);
        }

        if (_ready.Apply is not null)
        {
            _applies.Add(_ready.Apply);
        }

        _applies.Pump();

        // Objects that are freed while they are new cost the garbage collector little.
        var handed = _applies.IsPaused ? ulong.MaxValue : _applies.Next - 1;
        _cache.Evict(long.MaxValue, Math.Min(_core.ReplicatedIndex, handed));
    }

    /// <summary>Publishes the status for clients, if it changed.</summary>
    public void PublishStatus()
    {
        if (_statusDirty || Handle.Status.IsOutOfSpace != _store.IsOutOfSpace)
        {
            _statusDirty = false;
            Handle.Publish(DescribeStatus());
            _watchers.Published(Handle.Status);
        }
    }

    private GroupStatus DescribeStatus()
    {
        var status = _core.Status;
        return new GroupStatus
        {
            Group = Group,
            Replica = _replica,
            // A stopped replica has no leader and does not lead, regardless of the core's last state.
            Leader = _failure is null ? status.Leader : ReplicaId.None,
            IsLeader = _failure is null && status.Role == Role.Leader,
            Term = status.HardState.Term,
            CommitIndex = status.HardState.Commit,
            AppliedIndex = status.AppliedIndex,
            FirstIndex = status.FirstIndex,
            LastIndex = status.LastIndex,
            LastTerm = _core.TryGetTerm(status.LastIndex, out var lastTerm) ? lastTerm : 0,
            Configuration = status.Configuration.Configuration,
            IsConfigurationCommitted = status.Configuration.Index <= status.HardState.Commit,
            IsOutOfSpace = _store.IsOutOfSpace,
            IsRemoved = IsRemoved || _isDestroyed,
            Failure = _failure,
        };
    }

    /// <summary>A failed replica only asks whether it was removed, and sends nothing else.</summary>
    private void RouteRemovalQuery(Instant now)
    {
        if (!_isFailed || !_core.TakeReady(_ready, new ReadyBudget(0, 0, EndOfRound: false), now))
        {
            return;
        }

        foreach (var happened in _ready.Events)
        {
            _store.Observer.OnRaftEvent(Group, happened);
        }

        foreach (var message in _ready.Outgoing.Where(message => message.Kind == MessageKind.MembershipQuery))
        {
            Send(message);
        }
    }

    private void Send(Message message)
    {
        var store = TargetOf(message);
        if (message.Kind == MessageKind.Snapshot)
        {
            _snapshots.Send(store, message);
        }
        else if (store.Value > 0)
        {
            _store.Transport.Enqueue(store, StoreMessage.Of(message));
        }
    }

    private StoreId TargetOf(Message message) =>
        _peers.MayBeSent(message, _store.Membership.View) && _peers.TryGetStore(message.To, out var store)
            ? store
            : default;

    private void Persist(PersistTask task)
    {
        if (task is { Snapshot: { } snapshot, KeepsLog: true })
        {
            _store.SnapshotWorker.KeptLog(Group, snapshot.Last);
        }
        else if (task.Snapshot is not null)
        {
            _cache.Clear();
        }

        // Added before the log has them, because from now on the core reads these entries from the cache.
        _cache.Append(task.Entries);
        var targets = task.AfterPersist.Count == 0 ? [] : new StoreId[task.AfterPersist.Count];
        for (var i = 0; i < targets.Length; i++)
        {
            targets[i] = TargetOf(task.AfterPersist[i]);
        }

        _store.LogWriter.Enqueue(this, task, targets);
    }

    private void Observe(RaftEvent happened, Instant now)
    {
        switch (happened.Kind)
        {
            case RaftEventKind.RoleChanged:
                LeaderMayHaveChanged(happened, now);
                break;
            case RaftEventKind.ConfigurationChanged when happened.Configuration is not null:
                _newestConfiguration = happened.Configuration;
                _peers.Learn(happened.Configuration);
                break;
            case RaftEventKind.ConfigurationCommitted:
                _committedConfiguration = happened.Configuration;
                _leaderRequests.Committed(happened, now);
                break;
            case RaftEventKind.TransferAborted:
                _leaderRequests.TransferAborted(happened);
                break;
            case RaftEventKind.AcknowledgedEntriesLost:
                _store.Observer.OnRemark(
                    $"group {Group}: this store has lost entries that it had acknowledged, up to entry "
                    + $"{happened.Index}: its disk lost a write. It gets a snapshot from the leader");
                break;
            default:
                break;
        }
    }

    private void LeaderMayHaveChanged(RaftEvent happened, Instant now)
    {
        Hibernation.UsedAt = _store.Clock.Now;
        _leaderRequests.RoleChanged(happened);
        if (_core.Leader == _lastLeader)
        {
            return;
        }

        _proposals.LeaderChanged(_lastLeader, _core.Leader, now.After(_store.Options.ElectionTimeout / 4));
        if (_lastLeader != ReplicaId.None && _lastLeader != _replica
            && !_core.ConfigurationAt(_core.CommitIndex).Configuration.Contains(_replica))
        {
            // The replica may never become a member, and then would not learn what was committed.
            _proposals.FailAll(
                RaftErrorCode.LeaderChanged, "the leader was lost before this replica was confirmed as a member");
        }

        _lastLeader = _core.Leader;
    }
}
