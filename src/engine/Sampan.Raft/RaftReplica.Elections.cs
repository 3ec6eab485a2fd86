using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Elections;
using Sampan.Raft.Events;
using Sampan.Raft.Quorum;

namespace Sampan.Raft;

/// <content>
/// Elections (dissertation, 3.4, 4.2.3, 9.6): when a replica campaigns, and when it grants or refuses votes.
/// </content>
internal sealed partial class RaftReplica
{
    /// <summary>Campaigns as if the election timer had fired; does nothing if this replica may not campaign.</summary>
    internal void Campaign(Instant now)
    {
        Hibernation.Wake(now);
        if (!_state.IsLeader && IsPromotable())
        {
            StartRound();
        }
    }

    /// <summary>Forgets the leader and the last contact with it, so that neither is a reason to refuse votes.</summary>
    internal void ForgetLeader()
    {
        if (_state.Role == Role.Follower)
        {
            _contact.Forget();
            SetLeader(ReplicaId.None);
        }
    }

    /// <summary>
    /// The process of this leader has probably ended. A follower then grants votes, and campaigns without waiting for
    /// the election timeout. If the leader still runs, the other voters are in contact with it and refuse.
    /// </summary>
    public void LeaderStopped(ReplicaId leader, Instant now)
    {
        if (_state.Role == Role.Follower && _state.Leader == leader && _contact.TryForgetStopped() && IsPromotable())
        {
            var order = CampaignOrder.Of(_options, leader, _history.Newest.Configuration);
            _timer.LeaderStopped(Instant.Max(now, _contact.SilenceEnd), order);
        }
    }

    /// <summary>This replica did not run for this long, until now. It then waits longer for others.</summary>
    public void Paused(TimeSpan length, Instant now) => _timer.Pauses.Add(length, now);

    private void Rank() =>
        _timer.Rank(_history.PriorityOf(_options.Replica), _state.Leader, _history.Newest.Configuration);

    private void StartTimer(Instant now)
    {
        if (LeadsAloneForSure())
        {
            _timer.StartNow(now);
        }
        else if (_state.Term > 0)
        {
            _timer.Restart(now.After(_contact.SilenceLength - _options.ElectionTimeout));
        }
        else
        {
            _timer.StartSoon(now);
        }
    }

    /// <summary>A leader with a quorum refuses votes, too. The only voter protects no other leader's lease.</summary>
    private bool RefusesVotes() =>
        IsSilent() || (_protocol is { CheckQuorum: true, Stickiness: true }
            && (_state.IsLeader || _contact.IsFresh(_state.Now)));

    /// <summary>
    /// A campaign after a leadership transfer ignores contact with the leader. With lease reads, the period after a
    /// start still counts: before the restart, this replica may have granted a lease to a later leader.
    /// </summary>
    private bool RefusesVote(Message message) =>
        message.IsTransfer ? _options.LeaseReads && IsSilent() : RefusesVotes();

    private bool IsSilent() => !LeadsAloneForSure() && _contact.IsSilent(_state.Now);

    /// <summary>Whether this replica may vote: a configuration in its log must have named it (A14).</summary>
    private bool MayVote() => _removals.WasMember && !_removals.IsRemoved;

    private bool IsOnlyVoter() =>
        _history.Newest.Configuration is { IsJoint: false, Voters: [var only] } && only == _options.Replica;

    /// <summary>
    /// The only voter may lead at once if its configuration is committed. Before that, a leader that is being removed
    /// may still answer reads, based on a lease that this replica granted before it restarted.
    /// </summary>
    private bool LeadsAloneForSure() => IsOnlyVoter() && _history.Newest.Index <= _log.Commit;

    /// <summary>
    /// A voter of the newest configuration may campaign. So may a voter that an uncommitted configuration removes,
    /// because committing that configuration may need its vote (A12).
    /// </summary>
    private bool IsPromotable()
    {
        if (_removals.IsRemoved || _follower.NeedSnapshotIndex > 0 || _persist.Snapshot is not null)
        {
            return false;
        }

        return _history.Newest.Configuration.IsVoter(_options.Replica)
            || _history.At(_log.Commit).Configuration.IsVoter(_options.Replica);
    }

    private void ElectionDue()
    {
        if (_timer.IsRoundOpen)
        {
            // The round was not decided in time. The role stays, so that late ballots of this term still count.
            _outbox.Emit(RaftEventKind.CampaignFailed);
            _timer.RoundFailed(_state.Now);
            return;
        }

        SetLeader(ReplicaId.None);
        _follower.WithdrawRequest();
        if (!IsPromotable() || IsSilent())
        {
            _timer.Restart(_state.Now);
            _removals.AskWhenIsolated();
            return;
        }

        if (_timer.MaybeWaitForTurn(_state.Now))
        {
            _removals.AskWhenIsolated();
            return;
        }

        StartRound();
    }

    private void StartRound()
    {
        if (!_protocol.PreVote)
        {
            StartVote(isTransfer: false);
            return;
        }

        BecomeCandidate(Role.PreCandidate);
        _tally.Record(_options.Replica, granted: true);
        if (_tally.Result(_history.Newest.Configuration) == VoteResult.Won)
        {
            StartVote(isTransfer: false);
            return;
        }

        _outbox.AskForVotes(_history.Newest, MessageKind.PreVote, _state.Term + 1, isTransfer: false);
    }

    private void StartVote(bool isTransfer)
    {
        Invariant.Holds(!_state.IsLeader);
        _state.Term++;
        _state.Vote = _options.Replica;
        _persist.DropHeld();
        BecomeCandidate(Role.Candidate);
        _timer.Votes.Voted(_state.Now);
        _outbox.AskForVotes(_history.Newest, MessageKind.Vote, _state.Term, isTransfer);
    }

    private void BecomeCandidate(Role role)
    {
        _state.Role = role;
        SetLeader(ReplicaId.None);
        _tally.Clear();
        _timer.RoundStarted(_state.Now, isPreVote: role == Role.PreCandidate);
        _outbox.Emit(RaftEventKind.RoleChanged);
    }

    /// <summary>A candidate's own vote counts when it is durable, like every other vote.</summary>
    private void OnVoteDurable()
    {
        _timer.VoteDurable(_state.Now, _state.Role == Role.Candidate);
        if (_state.Role == Role.Candidate)
        {
            _tally.Record(_options.Replica, granted: true);
            DecideVote();
        }
    }

    /// <summary>Answers without changing the term, the vote or a timer (A7).</summary>
    private void HandlePreVote(Message message)
    {
        if (!MayVote() || _removals.Answer(message))
        {
            return;
        }

        var mayVote = message.Term > _state.Term
            || (message.Term == _state.Term && (_state.Vote == message.From
                || (_state.Vote == ReplicaId.None && _state.Leader == ReplicaId.None)));

        // The answer would leave together with the vote, and help to depose the leader that this vote elects.
        var refuses = _timer.Votes.IsSyncing || RefusesVotes();
        var granted = mayVote && !refuses && _log.IsUpToDate(new LogId(message.LogTerm, message.Index));
        _outbox.AnswerPreVote(message, granted);
    }

    private void HandlePreVoteResponse(Message message)
    {
        if (!message.Reject && message.Term != _state.Term + 1)
        {
            return;
        }

        _tally.Record(message.From, !message.Reject);
        var result = _tally.Result(_history.Newest.Configuration);
        if (result == VoteResult.Won)
        {
            StartVote(isTransfer: false);
        }
        else if (result == VoteResult.Lost)
        {
            LoseRound();
        }
    }

    private void HandleVote(Message message)
    {
        if (!MayVote() || _removals.Answer(message))
        {
            return;
        }

        // The same candidate may ask again if the answer was lost (A10).
        var mayVote = _state.Vote == message.From
            || (_state.Vote == ReplicaId.None && _state.Leader == ReplicaId.None);
        var refuses = _state.Vote != message.From && RefusesVote(message);
        var granted = mayVote && !refuses && _log.IsUpToDate(new LogId(message.LogTerm, message.Index));
        if (granted)
        {
            if (_state.Role == Role.PreCandidate)
            {
                BecomeFollower(_state.Term, ReplicaId.None);
            }

            Invariant.Holds(_state.Role == Role.Follower);
            if (_state.Vote != message.From)
            {
                // Only a new vote restarts the timer: a repeated one must not shorten a period that leases rely on.
                _state.Vote = message.From;
                _timer.Votes.Voted(_state.Now);
            }
        }

        _outbox.SendClaim(_outbox.Plain(MessageKind.VoteResponse, message.From, 0, reject: !granted));
    }

    private void HandleVoteResponse(Message message)
    {
        _tally.Record(message.From, !message.Reject);
        DecideVote();
    }

    private void DecideVote()
    {
        Invariant.Holds(_state.Role == Role.Candidate);
        switch (_tally.Result(_history.Newest.Configuration))
        {
            case VoteResult.Won:
                // Other ballots may arrive before this replica's own vote is durable. A leader that loses its own vote
                // in a crash could vote again in the same term (A3).
                if (_persist.IsDurable(_state.Term, _options.Replica))
                {
                    BecomeLeader();
                }

                break;
            case VoteResult.Lost:
                LoseRound();
                break;
            default:
                break;
        }
    }

    private void LoseRound()
    {
        _state.Role = Role.Follower;
        _outbox.Emit(RaftEventKind.CampaignFailed);
        _outbox.Emit(RaftEventKind.RoleChanged);
        _timer.RoundFailed(_state.Now);
    }

    private void HandleTimeoutNow()
    {
        if (IsPromotable() && _history.PriorityOf(_options.Replica) != 0 && !(_options.LeaseReads && IsSilent()))
        {
            StartVote(isTransfer: true);
        }
    }

    private void BecomeFollower(ulong term, ReplicaId leader)
    {
        Invariant.Holds(term >= _state.Term, term, _state.Term);
        var was = _state.Role;
        if (was == Role.Leader)
        {
            LeaveLeadership();
        }

        if (term > _state.Term)
        {
            _state.Term = term;
            _state.Vote = ReplicaId.None;
            _persist.DropHeld();
        }

        _state.Role = Role.Follower;
        if (was is Role.Candidate or Role.PreCandidate)
        {
            _timer.RoundFailed(_state.Now);
        }
        else if (was == Role.Leader)
        {
            _timer.Restart(_state.Now);
            // A leader may have committed its own removal and lost leadership before it transferred it (C14).
            _removals.Committed(_log.Commit, _log.Commit);
        }

        SetLeader(leader);
        _outbox.Emit(RaftEventKind.RoleChanged);
    }

    private void SetLeader(ReplicaId leader)
    {
        if (leader == _state.Leader)
        {
            return;
        }

        _state.Leader = leader;
        _reads.LeaderChanged();
        if (leader != ReplicaId.None)
        {
            Rank();
        }

        _outbox.Emit(RaftEventKind.RoleChanged);
    }
}
