using Sampan.Model;
using Sampan.MultiRaft.Peers;

namespace Sampan.MultiRaft.Membership;

/// <summary>
/// The steps of a membership change for a certain configuration: every step has a replica ID, and known incarnations
/// and addresses are added. Created again whenever the configuration may have changed.
/// </summary>
internal sealed class MemberSteps
{
    private readonly Configuration _newest;
    private readonly PeerView _view;
    private readonly List<MemberChange> _steps = [];
    private readonly List<MemberChange> _newcomers = [];
    private readonly HashSet<ReplicaId> _removed = [];
    private readonly Dictionary<StoreId, ReplicaId> _added = [];
    private ulong _lastReplica;

    /// <summary>
    /// Assigns replica IDs in a change to <paramref name="newest"/>, which the leader of <paramref name="term"/> makes.
    /// </summary>
    /// <remarks>
    /// New IDs are above the highest one of the group by 32 for each term. So an ID is never assigned twice, even if a
    /// former leader's change was lost after a store had created the replica: 1. A leader changes members only after it
    /// has committed an entry of its term, so its highest ID is committed and never falls. 2. A later leader has a
    /// higher term. 3. A change adds at most <see cref="Configuration.MembersMax"/> members, which is 32.
    /// </remarks>
    public MemberSteps(Configuration newest, MembershipChange change, ulong term, PeerView view)
    {
        _newest = newest;
        _view = view;
        _lastReplica = newest.HighestReplica.Value + (Configuration.MembersMax * term);
        foreach (var step in change.Steps)
        {
            if (IsDone(step, change.Steps))
            {
                continue;
            }

            RemoveStaleLearner(step);
            Add(step.Member.Replica == ReplicaId.None ? Identify(step) : step);
            // After an interrupted replacement of a lost disk, a store has two members.
            while (step is { Kind: MemberChangeKind.Remove, Member.Replica.Value: 0 }
                && !AddsVoterOn(step.Member.Store, change.Steps) && FindOn(step.Member.Store) is not null)
            {
                Add(Identify(step));
            }
        }

        if (change.Steps is [{ Kind: MemberChangeKind.Remove, Member: { Replica.Value: 0 } member }]
            && FindOn(member.Store) is null && _removed.Contains(ReplicaId.None))
        {
            Objection ??= $"store {member.Store} has no member of the group that could be removed";
        }

        foreach (var newcomer in _newcomers)
        {
            Objection ??= FindOn(newcomer.Member.Store) is { } other
                ? $"store {other.Store} already has replica {other.Replica} of the group: remove it in the same change"
                : null;
        }
    }

    /// <summary>Why the change is impossible; null if no reason was found.</summary>
    public string? Objection { get; private set; }

    /// <summary>The store of a new voter that is not connected; null if there is none.</summary>
    public StoreId? Unconnected { get; private set; }

    /// <summary>The steps, in their order.</summary>
    public IReadOnlyList<MemberChange> Steps => _steps;

    /// <summary>The steps that add voters on stores without a replica of the group.</summary>
    public IReadOnlyList<MemberChange> Newcomers => _newcomers;

    /// <summary>
    /// The steps that remove former replicas on the stores of new voters. They must be committed first, because a store
    /// has one replica of a group at a time. If the store has lost its disk, the former replica no longer exists. Then
    /// it is removed only when the new one votes.
    /// </summary>
    public MemberChange[] Formers => _newest.Members.ToArray()
        .Where(member => _removed.Contains(member.Replica) && _newcomers.Exists(step =>
            step.Member.Store == member.Store && !IsOfLostDisk(member, step.Member.Incarnation)))
        .Select(member => new MemberChange(MemberChangeKind.Remove, member))
        .ToArray();

    /// <summary>Whether the store of a member has connected with another incarnation than that of the member.</summary>
    public static bool HasLostDisk(in Member member, PeerView view) =>
        view.HasConnected(member.Store) && IsOfLostDisk(member, view.NewcomerAt(member.Store).Incarnation);

    /// <summary>
    /// Gives a new voter the priority of the member that its store has now. This must happen before the first step,
    /// which may remove that member.
    /// </summary>
    public static MembershipChange KeepPriorities(MembershipChange change, Configuration newest) => new(
        change.Steps.Select(step =>
            step is { Kind: MemberChangeKind.AddVoter, Member: { Replica.Value: 0, Priority: Member.DefaultPriority } }
            && Array.FindAll(newest.Members.ToArray(), known => known.Store == step.Member.Store) is [.., var former]
                ? step with { Member = step.Member with { Priority = former.Priority } }
                : step),
        change.Transition);

    private static bool IsOfLostDisk(in Member member, Incarnation present) =>
        member.Incarnation.IsBound && present.IsBound && member.Incarnation != present;

    private static bool AddsVoterOn(StoreId store, IReadOnlyList<MemberChange> steps) => steps.Any(step =>
        step is { Kind: MemberChangeKind.AddVoter, Member.Replica.Value: 0 } && step.Member.Store == store);

    // A store replaces its own replica. The former one is gone, because an earlier attempt was interrupted.
    private bool IsDone(MemberChange step, IReadOnlyList<MemberChange> all) =>
        step is { Kind: MemberChangeKind.Remove, Member.Replica.Value: 0 } && AddsVoterOn(step.Member.Store, all)
        && FindOn(step.Member.Store) is { } known && _newest.IsLearner(known.Replica);

    // A learner whose store has lost its disk cannot be promoted. The store gets another one.
    private void RemoveStaleLearner(MemberChange step)
    {
        var store = step.Member.Store;
        if (step is { Kind: MemberChangeKind.AddVoter, Member.Replica.Value: 0 } && FindOn(store) is { } learner
            && _newest.IsLearner(learner.Replica) && HasLostDisk(learner, _view))
        {
            Add(new MemberChange(MemberChangeKind.Remove, learner));
        }
    }

    private void Add(MemberChange given)
    {
        var step = WithKnown(given);
        _steps.Add(step);
        var member = step.Member;
        if (step.Kind == MemberChangeKind.Remove)
        {
            _removed.Add(member.Replica);
        }

        if (step.Kind is not (MemberChangeKind.AddVoter or MemberChangeKind.AddLearner) || member.Store.Value == 0)
        {
            return;
        }

        _added[member.Store] = member.Replica;
        if (step.Kind == MemberChangeKind.AddVoter && !_newest.Contains(member.Replica))
        {
            _newcomers.Add(step);
            var isReady = given.Member.Incarnation.IsBound || _view.HasConnected(member.Store);
            Unconnected ??= isReady && !AwaitsIncarnation(member) ? null : member.Store;
        }
    }

    // The store has lost its disk, and the configuration does not tell its former replica from the new one yet. The
    // leader will soon add the recorded incarnation.
    private bool AwaitsIncarnation(Member newcomer)
    {
        var recorded = _view.Recorded.FirstOrDefault(known => known.Store == newcomer.Store).Incarnation;
        return FindFormer(newcomer.Store) is { Incarnation.IsBound: false }
            && recorded.IsBound && recorded != newcomer.Incarnation;
    }

    // A new member is sent nothing before its incarnation is recorded.
    private MemberChange WithKnown(MemberChange step)
    {
        var member = step.Member;
        var isNew = step.Kind is MemberChangeKind.AddVoter or MemberChangeKind.AddLearner
            && member.Store.Value > 0 && !member.Incarnation.IsBound && !_newest.Contains(member.Replica);
        if (!isNew)
        {
            return step;
        }

        var known = _view.NewcomerAt(member.Store);
        return step with
        {
            Member = member with { Incarnation = known.Incarnation, Address = member.Address ?? known.Address },
        };
    }

    private MemberChange Identify(MemberChange step)
    {
        var member = step.Member;
        var isNew = step.Kind is MemberChangeKind.AddVoter or MemberChangeKind.AddLearner;
        if (_added.TryGetValue(member.Store, out var added))
        {
            return step with { Member = member with { Replica = added } };
        }

        var promotes = step.Kind is MemberChangeKind.AddVoter or MemberChangeKind.Promote;
        if (((promotes ? FindLearnerOn(member.Store) : null) ?? FindOn(member.Store)) is { } known)
        {
            // A caller that names only a store changes the role, not the priority.
            var keeps = step.Kind != MemberChangeKind.Update && member.Priority == Member.DefaultPriority;
            var priority = keeps ? known.Priority : member.Priority;
            return step with { Member = member with { Replica = known.Replica, Priority = priority } };
        }

        if (step.Kind == MemberChangeKind.Promote)
        {
            Objection ??= $"store {member.Store} has no member of the group that could be promoted";
        }

        // Without a replica, the other steps change nothing.
        return isNew ? step with { Member = member with { Replica = new ReplicaId(++_lastReplica) } } : step;
    }

    // The member on a store that this change has not removed so far.
    private Member? FindOn(StoreId store) => Find(store, isRemoved: false);

    // After an interrupted replacement of a lost disk, the store also has a voter that no longer exists.
    private Member? FindLearnerOn(StoreId store) => _newest.Members.ToArray()
        .Where(member => member.Store == store && _newest.IsLearner(member.Replica))
        .Where(member => !_removed.Contains(member.Replica)).Cast<Member?>().FirstOrDefault();

    private Member? FindFormer(StoreId store) => Find(store, isRemoved: true);

    private Member? Find(StoreId store, bool isRemoved)
    {
        foreach (var member in _newest.Members)
        {
            if (member.Store == store && _removed.Contains(member.Replica) == isRemoved)
            {
                return member;
            }
        }

        return null;
    }
}
