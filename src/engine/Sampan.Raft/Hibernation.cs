using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Elections;
using Sampan.Raft.Log;
using Sampan.Raft.Membership;
using Sampan.Raft.Progress;

namespace Sampan.Raft;

/// <summary>
/// Hibernation of one replica: no timer runs for a group at rest, and its leader sends no heartbeats. The owner keeps
/// contact between the stores, and calls <see cref="Wake"/> if it is lost. Every message ends it too, except those of
/// the hibernation itself.
/// </summary>
internal sealed class Hibernation
{
    private readonly ReplicaOptions _options;
    private readonly RoleState _state;
    private readonly RaftLog _log;
    private readonly PersistQueue _persist;
    private readonly ConfigurationHistory _history;
    private readonly Replication _replication;
    private readonly ElectionTimer _timer;
    private readonly LeaderContact _contact;

    // Leader only: since when it asks the members to hibernate; never if it does not ask.
    private Instant _askedAt = Instant.Never;

    // Members that need not agree.
    private IReadOnlyList<ReplicaId> _absent = [];

    internal Hibernation(
        ReplicaOptions options,
        RoleState state,
        RaftLog log,
        PersistQueue persist,
        ConfigurationHistory history,
        Replication replication,
        ElectionTimer timer,
        LeaderContact contact)
    {
        _options = options;
        _state = state;
        _log = log;
        _persist = persist;
        _history = history;
        _replication = replication;
        _timer = timer;
        _contact = contact;
    }

    /// <summary>Whether the group hibernates here. Then no timer runs.</summary>
    public bool IsActive { get; private set; }

    /// <summary>
    /// Whether this replica hibernates if its leader asks for it. The owner sets it while it is in contact with the
    /// leader's store.
    /// </summary>
    public bool IsAllowed { get; set; }

    /// <summary>Whether this leader asks its members to hibernate.</summary>
    internal bool IsAsking => _askedAt != Instant.Never;

    /// <summary>Whether this replica leads, and hibernates without the agreement of a member.</summary>
    public bool IsAbsent(ReplicaId member) => IsActive && _state.IsLeader && _absent.Contains(member);

    /// <summary>
    /// The store of a member was in contact. For a follower's leader: when its last heartbeat arrived. For a leader's
    /// member: when the newest heartbeat that arrived there was sent. Call it before <see cref="Wake"/>.
    /// </summary>
    public void StoreContact(ReplicaId member, Instant at)
    {
        if (_state.IsLeader && _replication.Tracker.Find(member) is { } follower)
        {
            follower.StoreContactStamp = Instant.Max(follower.StoreContactStamp, at);
        }
        else if (IsActive && member == _state.Leader)
        {
            _contact.Note(Instant.Max(_contact.Last, at));
        }
    }

    /// <summary>
    /// Ends hibernation, and a leader's request for it. A leader sends heartbeats at the next tick. Another replica
    /// campaigns if it gets no message of a leader within an election timeout after its last contact.
    /// </summary>
    public void Wake(Instant now)
    {
        _state.Advance(now);
        _askedAt = Instant.Never;
        if (!IsActive)
        {
            return;
        }

        IsActive = false;
        if (_state.IsLeader)
        {
            _replication.HeartbeatNow();
        }
        else
        {
            _timer.Restart(Instant.Min(_contact.Last, _state.Now));
        }
    }

    /// <summary>
    /// Begins to ask the members, or continues, if this replica leads and the group is at rest: all members have the
    /// whole log, everything is committed and applied, and nothing is pending.
    /// </summary>
    internal void Ask(IReadOnlyList<ReplicaId> absent, bool isBusy)
    {
        _absent = absent;
        _askedAt = !isBusy && IsAtRest() ? Instant.Min(_askedAt, _state.Now) : Instant.Never;
        // A group with one member needs no answer.
        BeginIfAllAgree(isBusy);
    }

    /// <summary>
    /// Ends hibernation for a message. Returns false if the message is a late answer to a leader, for which nothing
    /// waits any longer.
    /// </summary>
    internal bool Admits(Message message, Instant now)
    {
        var isOwn = message.Term == _state.Term && (_state.IsLeader
            ? message is { Kind: MessageKind.HeartbeatResponse or MessageKind.AppendResponse, NeedSnapshotIndex: 0 }
            : message is { Kind: MessageKind.Heartbeat, IsHibernation: true });
        if (!isOwn)
        {
            Wake(now);
        }

        return !(IsActive && _state.IsLeader);
    }

    /// <summary>
    /// A follower processed a heartbeat. It agrees to hibernate if it has everything that the leader has. Returns
    /// whether it does.
    /// </summary>
    internal bool Follow(Message heartbeat, bool isBusy)
    {
        IsActive = heartbeat.IsHibernation && IsAllowed && !isBusy
            && _log.LastIndex == heartbeat.Commit && IsLogApplied()
            && _persist.Snapshot is null && _persist.IsDurable(_state.Term, _state.Vote);
        if (IsActive)
        {
            _timer.Stop();
        }

        return IsActive;
    }

    /// <summary>The leader hibernates when all members have agreed; called after each answer to a heartbeat.</summary>
    internal void BeginIfAllAgree(bool isBusy)
    {
        if (!IsAsking || isBusy || !IsAtRest())
        {
            return;
        }

        foreach (var member in _replication.Tracker.Members)
        {
            var hasAgreed = member.HibernationStamp >= _askedAt;
            if (!hasAgreed && member.Replica != _options.Replica && !_absent.Contains(member.Replica))
            {
                return;
            }
        }

        IsActive = true;
        _askedAt = Instant.Never;
    }

    private bool IsLogApplied() => _log.Commit == _log.LastIndex && _log.AppliedIndex == _log.LastIndex
        && _log.DurableIndex == _log.LastIndex && _history.Newest.Index <= _log.Commit;

    private bool IsAtRest()
    {
        var configuration = _history.Newest.Configuration;
        if (!_state.IsLeader || !IsLogApplied() || _log.Commit < _state.TermStartIndex
            || _replication.Tracker.HasLeaving || configuration.IsJoint || !configuration.IsVoter(_options.Replica))
        {
            return false;
        }

        var voters = 0;
        foreach (var member in _replication.Tracker.Members)
        {
            // A member that answers is not absent, whatever the owner knows of its store.
            var isAbsent = _absent.Contains(member.Replica)
                && member.LastContact.After(_options.ElectionTimeout) <= _state.Now;
            if (!isAbsent && member.Replica != _options.Replica && !IsComplete(member))
            {
                return false;
            }

            voters += isAbsent || member.IsLearner ? 0 : 1;
        }

        return voters * 2 > configuration.Voters.Length;
    }

    private bool IsComplete(MemberProgress member) =>
        member is { HasAnswered: true, State: ProgressState.Replicate, NeedSnapshotIndex: 0 }
        && member.Match == _log.LastIndex;
}
