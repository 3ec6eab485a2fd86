using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft.Membership;

/// <summary>
/// Executes the membership changes of a group on its leader. A new voter first becomes a learner, which
/// <see cref="LearnerPromotion"/> makes a voter. Group worker only.
/// </summary>
internal sealed class MembershipChanges
{
    private const int ConnectElectionTimeouts = 10;
    private const string Deposed = "leadership was lost before the change was committed";

    private readonly StoreWorkers _store;
    private readonly RaftReplica _core;
    private readonly LearnerPromotion _promotion;
    private readonly List<OpenChange> _open = [];

    /// <summary>Without changes.</summary>
    public MembershipChanges(StoreWorkers store, GroupId group, RaftReplica core)
    {
        _store = store;
        _core = core;
        _promotion = new LearnerPromotion(store, group, core);
    }

    /// <summary>When <see cref="Run"/> must be called at the latest.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    // How long a change waits for connections to the stores of new voters, and for the leader's own changes.
    private TimeSpan ConnectLimit => _store.Options.ElectionTimeout * ConnectElectionTimeouts;

    /// <summary>Starts a change, or refuses it.</summary>
    public void Add(ControlCall call, MembershipChange wanted, PeerView view, Instant now)
    {
        var whole = MemberSteps.KeepPriorities(wanted, _core.ConfigurationAt(ulong.MaxValue).Configuration);
        var change = new OpenChange(call, whole) { TimeLimit = now.After(ConnectLimit) };
        if (_core.Role != Role.Leader || _open.Count >= Configuration.MembersMax)
        {
            Refuse(change, _core.Role == Role.Leader ? ProposeStatus.ChangeInProgress : ProposeStatus.NotLeader);
            return;
        }

        _open.Add(change);
        Start(change, view, now);
        UpdateDue();
    }

    /// <summary>Continues the changes that wait for a connection or a learner.</summary>
    public void Run(PeerView view, Instant now)
    {
        if (Due > now)
        {
            return;
        }

        foreach (var change in _open.Where(change => !IsUncommitted(change) && change.Due <= now).ToArray())
        {
            if (change.State == OpenChangeState.Connecting)
            {
                Start(change, view, now);
            }
            else
            {
                Promote(change, view, now);
            }
        }

        UpdateDue();
    }

    /// <summary>
    /// A snapshot of the group is being written or sent, so a learner that waits for one makes progress.
    /// </summary>
    public void SnapshotProgressed(Instant now)
    {
        foreach (var change in _open.Where(_promotion.WaitsForSnapshot))
        {
            change.TimeLimit = now.After(_promotion.ProgressLimit);
        }
    }

    /// <summary>A configuration was committed.</summary>
    public void Committed(RaftEvent happened, Instant now)
    {
        if (_open.Count == 0 || happened.Configuration is not { IsJoint: false })
        {
            return;
        }

        var committed = _open.Where(change => IsUncommitted(change) && change.Index <= happened.Index);
        foreach (var change in committed.ToArray())
        {
            if (change.State == OpenChangeState.Changing)
            {
                End(change);
                change.Call.Succeed();
            }
            else
            {
                change.State = change.Learners.Count > 0 ? OpenChangeState.CatchingUp : OpenChangeState.Connecting;
                change.HasEffect |= change.Learners.Count == 0;
                change.TimeLimit = now.After(change.Learners.Count > 0 ? _promotion.ProgressLimit : ConnectLimit);
                change.Due = now;
            }
        }

        UpdateDue();
    }

    /// <summary>
    /// The replica does not lead anymore. A change whose last entry is not in the log never takes effect.
    /// </summary>
    public void LeadershipLost() => EndAll(RaftErrorCode.LeaderChanged, Deposed);

    /// <summary>Fails all changes because the replica stops.</summary>
    public void EndAll(RaftErrorCode code, string reason)
    {
        foreach (var change in _open)
        {
            change.HasEffect |= change.State == OpenChangeState.Changing;
            change.Call.Fail(code, OutcomeOf(change), reason);
        }

        _open.Clear();
        Due = Instant.Never;
    }

    private static RequestOutcome OutcomeOf(OpenChange change) =>
        change.HasEffect ? RequestOutcome.Unknown : RequestOutcome.NotApplied;

    private static bool IsUncommitted(OpenChange change) =>
        change.State is OpenChangeState.Preparing or OpenChangeState.Changing;

    private void UpdateDue()
    {
        Due = Instant.Never;
        foreach (var change in _open)
        {
            Due = IsUncommitted(change) ? Due : Instant.Min(Due, change.Due);
        }
    }

    private void Start(OpenChange change, PeerView view, Instant now)
    {
        var newest = _core.ConfigurationAt(ulong.MaxValue).Configuration;
        var steps = new MemberSteps(newest, change.Change, _core.Term, view);
        if (steps.Objection is not null)
        {
            Fail(change, RaftErrorCode.InvalidChange, steps.Objection);
        }
        else if (steps.Newcomers.Count == 0)
        {
            ProposeWhole(change, new MembershipChange(steps.Steps, change.Change.Transition), now);
        }
        else if (steps.Unconnected is { } store)
        {
            change.Due = now.After(_store.Options.HeartbeatInterval);
            if (steps.Newcomers.First(step => step.Member.Store == store).Member.Address is { } address)
            {
                _store.Identity.Invite(store, address);
            }

            if (change.TimeLimit <= now)
            {
                Fail(
                    change,
                    RaftErrorCode.InvalidChange,
                    $"the leader has no connection to store {store}, which the new voter needs: start the store, and "
                    + "let it connect to a member, or name its address in the change");
            }
        }
        else if (steps.Formers is { Length: > 0 } formers)
        {
            Propose(change, new MembershipChange(formers), OpenChangeState.Preparing, now);
        }
        else
        {
            var learners = steps.Newcomers.Select(step => step with { Kind = MemberChangeKind.AddLearner });
            if (Propose(change, new MembershipChange(learners), OpenChangeState.Preparing, now))
            {
                change.Learners = [.. steps.Newcomers.Select(step => step.Member)];
                change.Change = new MembershipChange(steps.Steps, change.Change.Transition);
            }
        }
    }

    // The caller has chosen the moment at which a learner is promoted, so the change does not wait for that learner.
    private void ProposeWhole(OpenChange change, MembershipChange whole, Instant now)
    {
        if (_promotion.Ask(change, whole, now) is not { } answer)
        {
            return;
        }

        if (answer.State == Serving.Serves)
        {
            Propose(change, whole, OpenChangeState.Changing, now);
            return;
        }

        var (code, reason) = LearnerPromotion.RefusalOf(answer);
        Fail(change, code, reason);
    }

    private bool Propose(OpenChange change, MembershipChange proposed, OpenChangeState next, Instant now)
    {
        var status = _core.ProposeChange(proposed);
        if (status == ProposeStatus.Accepted)
        {
            change.State = next;
            change.Index = _core.ConfigurationAt(ulong.MaxValue).Index;
            return true;
        }

        if (status == ProposeStatus.ChangeInProgress && change.TimeLimit > now && !_open.Exists(IsUncommitted))
        {
            // The leader itself records an incarnation, or has committed nothing in its term yet. This is soon over.
            change.Due = now.After(_store.Options.HeartbeatInterval);
            return false;
        }

        End(change);
        Refuse(change, status);
        return false;
    }

    private void Promote(OpenChange change, PeerView view, Instant now)
    {
        if (_promotion.Try(change, view, now) is { } failure)
        {
            Fail(change, failure.Code, failure.Reason);
        }
    }

    private void End(OpenChange change)
    {
        var isOpen = _open.Remove(change);
        Invariant.Holds(isOpen);
    }

    private void Fail(OpenChange change, RaftErrorCode code, string reason)
    {
        End(change);
        change.Call.Fail(code, OutcomeOf(change), reason);
    }

    private static void Refuse(OpenChange change, ProposeStatus status)
    {
        var (code, reason) = ChangeRefusal.Of(status);
        change.Call.Fail(code, OutcomeOf(change), reason);
    }
}
