using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Events;
using Sampan.Raft.Membership;
using Sampan.Raft.Progress;

namespace Sampan.Raft;

/// <content>Membership changes (dissertation, 4), leadership transfer (3.10), removal of the replica.</content>
internal sealed partial class RaftReplica
{
    /// <summary>
    /// Appends a membership change. Only one may be uncommitted, and none starts before an entry of this term is
    /// committed (C1). The new configuration is in force as soon as its entry is in the log. The leader leaves the
    /// joint state by itself.
    /// </summary>
    public ProposeStatus ProposeChange(MembershipChange change)
    {
        var status = MayPropose();
        if (status != ProposeStatus.Accepted)
        {
            return status;
        }

        status = _changes.Decide(_history.Newest, change, out var outcome);
        if (status == ProposeStatus.Accepted)
        {
            AppendConfiguration(outcome);
        }

        return status;
    }

    /// <summary>
    /// Transfers leadership to <paramref name="target"/>, or to the best candidate if it is
    /// <see cref="ReplicaId.None"/>. Proposals are refused until the transfer ends, for one election timeout at most.
    /// </summary>
    public TransferStatus Transfer(ReplicaId target, Instant now)
    {
        Hibernation.Wake(now);
        if (!_state.IsLeader || target == _options.Replica)
        {
            return _state.IsLeader ? TransferStatus.AlreadyLeader : TransferStatus.NotLeader;
        }

        if (_transfer.IsActive)
        {
            var isSame = target == _transfer.Target || target == ReplicaId.None;
            return isSame ? TransferStatus.Started : TransferStatus.Transferring;
        }

        var chosen = target == ReplicaId.None ? _transfer.BestTransferTarget() : target;
        if (!_transfer.IsElectable(chosen))
        {
            return TransferStatus.BadTarget;
        }

        _transfer.Begin(chosen);
        MaybeFinishTransfer();
        return TransferStatus.Started;
    }

    /// <summary>
    /// Asks whether this replica is still a member, at most once per election timeout. <paramref name="target"/> is a
    /// replica that sent a message to this one or to a later replica on its store; <see cref="ReplicaId.None"/> asks
    /// all known members. Returns whether a query was sent. A single answer never removes the replica (C14, C17).
    /// </summary>
    public bool QueryRemoval(ReplicaId target, Instant now)
    {
        _state.Advance(now);
        return target == ReplicaId.None ? _removals.QueryRemoval() : _removals.SuspectRemoval(target);
    }

    private void AppendConfiguration(Configuration configuration)
    {
        AppendOwn(EntryKind.Configuration, ConfigurationCodec.Encode(configuration), _log.TimeTicks);
        _history.Append(new ConfigurationEntry(_log.LastIndex, configuration));
        AdoptConfiguration();
    }

    /// <summary>The newest configuration of the log has changed. It is in force at once.</summary>
    private void AdoptConfiguration()
    {
        var newest = _history.Newest;
        _removals.Appended(newest.Configuration);
        _outbox.Emit(RaftEventKind.ConfigurationChanged, newest.Index, newest.Configuration);
        ConfigurationChanged();
    }

    private void ConfigurationChanged()
    {
        var newest = _history.Newest;
        Rank();
        if (!_state.IsLeader)
        {
            return;
        }

        _replication.Adopt(newest.Configuration, _history.At(_log.Commit).Configuration);
        if (_transfer.IsActive && !_transfer.IsElectable(_transfer.Target))
        {
            AbortTransfer();
        }

        if (_state.IsLeader)
        {
            // The answers so far may be a quorum of the new configuration, and no further answer may arrive.
            _reads.RoundAnswered();
            MaybeCommit();
            MaybeFinishTransfer();
        }
    }

    /// <summary>
    /// The leader leaves the joint state as soon as it is committed. It must have committed an entry of its own term
    /// before, so that its commit index is current (C6, C7).
    /// </summary>
    private void MaybeLeaveJoint()
    {
        var newest = _history.Newest;
        if (!_state.IsLeader || !newest.Configuration.IsJoint || !newest.Configuration.AutoLeave
            || newest.Index > _log.Commit || _log.Commit < _state.TermStartIndex)
        {
            return;
        }

        var left = ConfigurationChanger.LeaveJoint(newest.Configuration);
        Invariant.Holds(left.Succeeded);
        AppendConfiguration(left.Configuration);
    }

    /// <summary>
    /// A leader whose removal is committed transfers leadership, so that the group needs no election timeout (C12). If
    /// no voter can take over, it continues to lead and checks again at every heartbeat: the remaining voters may have
    /// no usable state, and the last one would be lost with this replica.
    /// </summary>
    private void MaybeHandOver()
    {
        var newest = _history.Newest;
        if (!_state.IsLeader || !_protocol.StepDownOnRemoval || _transfer.IsLeaving || newest.Index > _log.Commit
            || newest.Configuration.IsJoint || newest.Configuration.IsVoter(_options.Replica))
        {
            return;
        }

        // If one voter remains, it becomes leader as soon as it restarts, regardless of the leases it granted (I-18).
        _transfer.EndsLease = true;
        if (!_protocol.HandOverOnRemoval)
        {
            StepDownAfterRemoval();
            return;
        }

        if (_transfer.IsActive)
        {
            // A transfer was requested before. It continues, and is the last one.
            _transfer.IsLeaving = true;
            return;
        }

        var target = _transfer.BestTransferTarget();
        if (target != ReplicaId.None)
        {
            _transfer.IsLeaving = true;
            _transfer.Begin(target);
        }
    }

    private void StepDownAfterRemoval()
    {
        _replication.SendLastCommits();
        BecomeFollower(_state.Term, ReplicaId.None);
    }

    /// <summary>Sends TimeoutNow once the target has the whole log (G3), and repeats it at heartbeats (G4).</summary>
    private void MaybeFinishTransfer()
    {
        if (!_state.IsLeader || !_transfer.IsActive)
        {
            return;
        }

        var member = _replication.Tracker.Find(_transfer.Target);
        Invariant.Holds(member is not null);
        if (member.Match != _log.LastIndex)
        {
            return;
        }

        _transfer.EndsLease = true;
        _outbox.Send(_outbox.Plain(MessageKind.TimeoutNow, _transfer.Target));
    }

    private void AbortTransfer()
    {
        var wasLeaving = _transfer.IsLeaving;
        _transfer.End();
        _outbox.Emit(RaftEventKind.TransferAborted);
        if (wasLeaving && _transfer.BestTransferTarget() != ReplicaId.None)
        {
            // The remaining voters can elect a leader, and this replica must not lead forever.
            StepDownAfterRemoval();
        }
    }
}
