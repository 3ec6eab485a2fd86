using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Progress;

namespace Sampan.Raft;

/// <content>The leader's part of the protocol (dissertation, 3.5, 3.6, 6.4): append, commit, confirm reads.</content>
internal sealed partial class RaftReplica
{
    /// <summary>
    /// Appends commands to the log, all or none. <see cref="ProposeStatus.Accepted"/> means only that they are in the
    /// log; <paramref name="last"/> is the position of the last one.
    /// </summary>
    public ProposeStatus Propose(ReadOnlySpan<Proposal> batch, out LogId last)
    {
        last = default;
        var status = MayPropose();
        if (status != ProposeStatus.Accepted)
        {
            return status;
        }

        var bytes = 0L;
        foreach (var proposal in batch)
        {
            bytes += proposal.Payload.Length + Entry.HeaderBytes;
        }

        // A batch larger than the limit is accepted while nothing is uncommitted. Otherwise it could never be proposed.
        if (_uncommitted.Total > 0 && _uncommitted.Total + bytes > _options.UncommittedBytesMax)
        {
            return ProposeStatus.Busy;
        }

        foreach (var proposal in batch)
        {
            AppendOwn(EntryKind.Command, proposal.Payload, proposal.TimeTicks);
        }

        _uncommitted.Add(_log.LastIndex, bytes);
        last = _log.Last;
        return ProposeStatus.Accepted;
    }

    /// <summary>
    /// Requests an index from which the state machine can be read linearizably. The result, also a failure, is reported
    /// once, as a <see cref="ReadState"/> with this ticket. A follower or learner forwards the request to its leader.
    /// </summary>
    public ReadStatus ReadIndex(Instant now, out ReadTicket ticket)
    {
        Hibernation.Wake(now);
        ticket = default;
        var isUnavailable = _follower.NeedSnapshotIndex > 0 || _removals.IsRemoved;
        return isUnavailable ? ReadStatus.Unavailable : _reads.Request(out ticket);
    }

    /// <inheritdoc cref="Replication.EntriesAvailable"/>
    public void EntriesAvailable(ReplicaId peer, IndexRange range, ReadOnlySpan<Entry> entries)
    {
        if (FindFollower(peer) is { } member)
        {
            _replication.EntriesAvailable(member, range, entries);
        }
    }

    /// <summary>The connection to a replica broke: messages sent to it may be lost.</summary>
    public void PeerUnreachable(ReplicaId replica)
    {
        if (FindFollower(replica) is { } member)
        {
            Replication.Unreachable(member);
        }
    }

    /// <summary>Reports the result of a snapshot transfer to a replica.</summary>
    public void SnapshotSent(ReplicaId replica, bool succeeded) =>
        Replication.SnapshotSent(FindFollower(replica), succeeded);

    /// <summary>The leader needs a snapshot at or above this index for a member; 0 if it needs none.</summary>
    public ulong WantedSnapshotIndex => _state.IsLeader ? _replication.WantedSnapshotIndex : 0;

    /// <summary>That snapshot cannot be taken now. Returns whether a learner was waiting, and does without.</summary>
    public bool SnapshotImpossible() => _replication.SnapshotImpossible();

    /// <summary>
    /// Whether this leader waits for a snapshot transfer to a replica. While it does, <see cref="SnapshotSent"/>
    /// reports the latest transfer that it requested; a transfer that it does not wait for may be aborted.
    /// </summary>
    public bool IsSendingSnapshot(ReplicaId replica) => FindFollower(replica) is { PendingSnapshotIndex: > 0 };

    /// <summary>
    /// Asks the members with the next heartbeats to hibernate, if the group is at rest. Call it before each
    /// <see cref="Tick"/>. Silent members whose stores are lost (<paramref name="absent"/>) need not agree.
    /// </summary>
    public void AskToHibernate(IReadOnlyList<ReplicaId> absent, Instant now)
    {
        _state.Advance(now);
        Hibernation.Ask(absent, IsBusy);
    }

    /// <summary>Sends heartbeats as if they were due; does nothing unless this replica leads.</summary>
    internal void SendHeartbeats(Instant now)
    {
        _state.Advance(now);
        if (_state.IsLeader)
        {
            _replication.Heartbeat(_reads.Round, isHibernation: false);
        }
    }

    private MemberProgress? FindFollower(ReplicaId replica) =>
        _state.IsLeader ? _replication.Tracker.Find(replica) : null;

    private ProposeStatus MayPropose()
    {
        if (!_state.IsLeader)
        {
            return ProposeStatus.NotLeader;
        }

        Hibernation.Wake(_state.Now);
        return _transfer.IsActive || _transfer.IsLeaving ? ProposeStatus.Transferring : ProposeStatus.Accepted;
    }

    private void AppendOwn(EntryKind kind, ReadOnlyMemory<byte> payload, long timeTicks)
    {
        Invariant.Holds(_state.IsLeader);
        var time = Math.Max(timeTicks, _log.TimeTicks);
        _log.Append(new Entry(kind, _state.Term, _log.LastIndex + 1, time, payload));
    }

    private void BecomeLeader()
    {
        Invariant.Holds(_state.Role == Role.Candidate);
        Invariant.Holds(_persist.IsDurable(_state.Term, _options.Replica));
        _state.Role = Role.Leader;
        _timer.Stop();
        SetLeader(_options.Replica);
        _transfer.Reset();
        _uncommitted.Clear();
        _reads.BecomeLeader();
        _replication.BecomeLeader(_history.Newest.Configuration, _history.At(_log.Commit).Configuration);
        _state.TermStartIndex = _log.LastIndex + 1;
        AppendOwn(EntryKind.Empty, ReadOnlyMemory<byte>.Empty, _log.TimeTicks);
        _outbox.Emit(RaftEventKind.RoleChanged);
        Invariant.Holds(_log.LastTerm == _state.Term, _log.LastTerm, _state.Term);
    }

    private void LeaveLeadership()
    {
        Invariant.Holds(_state.IsLeader);
        _reads.LeaveLeadership();
        _transfer.End();
        _uncommitted.Clear();
        _replication.Tracker.Clear();
    }

    private void TickLeader()
    {
        var contact = _replication.Tracker.QuorumContact(_history.Newest.Configuration, _options.Replica);
        var timeout = _options.ElectionTimeout + _timer.Pauses.GetPatience(_state.Now);
        if (_protocol.CheckQuorum && contact.After(timeout) <= _state.Now)
        {
            BecomeFollower(_state.Term, ReplicaId.None);
            _outbox.Emit(RaftEventKind.QuorumLost);
            return;
        }

        if (_transfer.IsActive && _transfer.Deadline <= _state.Now)
        {
            AbortTransfer();
        }

        if (_state.IsLeader && _replication.HeartbeatDue <= _state.Now)
        {
            _transfer.MaybeYield(_log.Commit);
            _replication.Heartbeat(_reads.Round, Hibernation.IsAsking);
            _replication.Dismiss(_history.Newest);
            MaybeHandOver();
            MaybeFinishTransfer();
        }
    }

    private void HandleAppendResponse(Message message)
    {
        if (FindFollower(message.From) is { } member && _replication.AppendAnswered(member, message))
        {
            MaybeCommit();
            MaybeFinishTransfer();
        }
    }

    private void HandleHeartbeatResponse(Message message)
    {
        if (FindFollower(message.From) is not { } member)
        {
            return;
        }

        _replication.HeartbeatAnswered(member, message);
        _reads.RoundAnswered();
        Hibernation.BeginIfAllAgree(IsBusy);
    }

    /// <summary>Commits what a quorum of every half holds durably, in this term (Raft paper, figure 8; B1).</summary>
    private void MaybeCommit()
    {
        var index = _replication.Tracker.QuorumMatch(_history.Newest.Configuration);
        if (index == ulong.MaxValue || index <= _log.Commit
            || !_log.TryGetTerm(index, out var term) || term != _state.Term)
        {
            return;
        }

        var previous = _log.Commit;
        _log.CommitTo(index);
        _uncommitted.CommitTo(index);
        _removals.Committed(previous, _log.Commit);
        _replication.Dismiss(_history.Newest);
        MaybeLeaveJoint();
        MaybeHandOver();
    }
}
