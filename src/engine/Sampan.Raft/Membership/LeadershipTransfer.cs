using Sampan.Base;
using Sampan.Model;
using Sampan.Raft.Progress;

namespace Sampan.Raft.Membership;

/// <summary>
/// A leadership transfer (dissertation, 3.10): its target and deadline, whether the leader leaves the group, and which
/// voters can take over.
/// </summary>
internal sealed class LeadershipTransfer
{
    // A transfer blocks proposals, so a target that fails to take over is not asked again at once.
    private const int YieldElectionTimeouts = 10;

    private readonly ReplicaOptions _options;
    private readonly RoleState _state;
    private readonly ConfigurationHistory _history;
    private readonly ProgressTracker _tracker;
    private Instant _yieldDue;

    /// <summary>No transfer is under way.</summary>
    public LeadershipTransfer(
        ReplicaOptions options, RoleState state, ConfigurationHistory history, ProgressTracker tracker)
    {
        _options = options;
        _state = state;
        _history = history;
        _tracker = tracker;
    }

    /// <summary>The target; none if no transfer is under way.</summary>
    public ReplicaId Target { get; private set; }

    /// <summary>When the transfer is aborted; never if there is none.</summary>
    public Instant Deadline { get; private set; } = Instant.Never;

    /// <summary>Whether the leader was removed and only leads until the transfer ends.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>
    /// Whether TimeoutNow was sent in this term, or the leader's removal is committed. Then the leader has no lease for
    /// the rest of the term (D3, O3).
    /// </summary>
    public bool EndsLease { get; set; }

    /// <summary>Whether a transfer is under way.</summary>
    public bool IsActive => Target != ReplicaId.None;

    /// <summary>Begins a transfer, which may take one election timeout.</summary>
    public void Begin(ReplicaId target)
    {
        Invariant.Holds(!IsActive && target != ReplicaId.None);
        Target = target;
        Deadline = _state.Now.After(_options.ElectionTimeout);
    }

    /// <summary>Ends it, successful or not.</summary>
    public void End()
    {
        Target = ReplicaId.None;
        Deadline = Instant.Never;
        IsLeaving = false;
    }

    /// <summary>A term as leader begins.</summary>
    public void Reset()
    {
        End();
        EndsLease = false;
        _yieldDue = Instant.Zero;
    }

    /// <summary>Begins a transfer if the leader has priority 0, and an electable voter has caught up.</summary>
    public void MaybeYield(ulong commit)
    {
        if (!IsActive && _yieldDue <= _state.Now && _history.PriorityOf(_options.Replica) == 0
            && commit >= Math.Max(_state.TermStartIndex, _history.Newest.Index)
            && _tracker.Find(BestTransferTarget()) is { State: ProgressState.Replicate } best
            && best.Match + _options.CatchUpEntriesMax >= commit)
        {
            _yieldDue = _state.Now.After(_options.ElectionTimeout * YieldElectionTimeouts);
            Begin(best.Replica);
        }
    }

    /// <summary>
    /// Whether a member may lead: a voter with a priority above 0. A member that requested a snapshot has no usable
    /// state and cannot campaign.
    /// </summary>
    public bool IsElectable(ReplicaId replica) =>
        replica != ReplicaId.None && replica != _options.Replica
        && _history.Newest.Configuration.IsVoter(replica)
        && _history.Newest.Configuration.TryGetMember(replica, out var member) && member.Priority > 0
        && _tracker.Find(replica) is { NeedSnapshotIndex: 0 };

    /// <summary>
    /// The electable voter with the longest log; among equals, the one with the highest priority. Only voters that
    /// answered within the last T count: no other one can take over now.
    /// </summary>
    public ReplicaId BestTransferTarget()
    {
        var best = ReplicaId.None;
        var bestMatch = 0UL;
        var bestPriority = 0;
        foreach (var progress in _tracker.Members)
        {
            var isRecentlyActive = progress.HasAnswered
                && _state.Now < progress.LastContact.After(_options.ElectionTimeout);
            if (!isRecentlyActive || !IsElectable(progress.Replica)
                || !_history.Newest.Configuration.TryGetMember(progress.Replica, out var member))
            {
                continue;
            }

            var isBetter = progress.Match > bestMatch
                || (progress.Match == bestMatch && member.Priority > bestPriority);
            if (best == ReplicaId.None || isBetter)
            {
                best = progress.Replica;
                bestMatch = progress.Match;
                bestPriority = member.Priority;
            }
        }

        return best;
    }
}
