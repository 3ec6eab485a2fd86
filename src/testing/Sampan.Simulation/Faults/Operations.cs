using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Network;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Faults;

/// <summary>
/// Operations during faults: membership changes, leadership transfers, snapshots, and replacement of members that lost
/// their disks. They are requested from a leader, which may refuse.
/// </summary>
internal sealed class Operations
{
    private const int VotersMax = 7;

    private readonly SimulationWorld _world;
    private readonly Prng _prng;
    private readonly NetworkFaults _network;
    private readonly ProcessFaults _processes;

    /// <summary>Creates the operations.</summary>
    public Operations(SimulationWorld world, Prng prng, NetworkFaults network, ProcessFaults processes)
    {
        _world = world;
        _prng = prng;
        _network = network;
        _processes = processes;
    }

    /// <summary>Runs a random operation.</summary>
    public void Act()
    {
        var group = _world.AnyGroup(_prng);
        if (!_world.TryGetLeader(group, out var leader))
        {
            return;
        }

        if (!_world.Shape.ChangesMembers || _prng.Chance(1, 3))
        {
            ActOnLeader(leader.Group);
        }
        else
        {
            Change(leader, DrawChange(leader.Group.Status));
        }
    }

    /// <summary>
    /// One repair step: removes a member that lost its disk, adds a learner on a store without a replica (promoted
    /// later), or gives a store that cannot start an empty disk.
    /// </summary>
    public void Repair()
    {
        foreach (var store in _world.Stores)
        {
            if (store.Refusal is not null)
            {
                store.Wipe(bootstraps: false);
                _world.StartSoon(store);
            }
        }

        foreach (var group in _world.Groups.Keys)
        {
            if (_world.TryGetLeader(group, out var leader))
            {
                Change(leader, Replacement(group, leader.Group.Status.Configuration));
            }
        }
    }

    /// <summary>
    /// Promotes a learner and returns its store. If there is none, adds one that may be promoted later.
    /// </summary>
    public SimulatedStore? Promote(LeaderSlot leader)
    {
        var configuration = leader.Group.Status.Configuration;
        if (!_world.Shape.ChangesMembers || configuration.Voters.Length >= VotersMax)
        {
            return null;
        }

        if (configuration.Learners.Length > 0)
        {
            var learner = Any(configuration.Learners.ToArray());
            Change(leader, (FaultKind.LearnerPromoted, [Promote(configuration, learner)]), mayCut: false);
            return _world.StoreOf(Known(configuration, learner).Store);
        }

        Recruit(leader, configuration);
        return null;
    }

    /// <summary>
    /// Replaces a voter that does not lead by a learner in one change; returns the learner's store. If there is none,
    /// adds one, or demotes all others and returns the leader's store.
    /// </summary>
    public SimulatedStore? Swap(LeaderSlot leader)
    {
        var configuration = leader.Group.Status.Configuration;
        var others = configuration.Voters.ToArray().Where(voter => voter != leader.Group.Status.Replica).ToArray();
        if (!_world.Shape.ChangesMembers || others.Length == 0)
        {
            return null;
        }

        if (configuration.Learners.Length > 0)
        {
            var learner = Any(configuration.Learners.ToArray());
            MemberChange[] steps = [Promote(configuration, learner), Demote(configuration, Any(others))];
            Change(leader, (FaultKind.SeveralChanged, steps), mayCut: false);
            return _world.StoreOf(Known(configuration, learner).Store);
        }

        if (others.Length > 1 && _prng.Chance(1, 2))
        {
            MemberChange[] steps = [.. others.Select(other => Demote(configuration, other))];
            Change(leader, (FaultKind.SeveralChanged, steps), mayCut: false);
            return leader.Store;
        }

        Recruit(leader, configuration);
        return null;
    }

    /// <summary>Removes the leader from the group; false if no voter would be left.</summary>
    public bool Leave(LeaderSlot leader)
    {
        if (!_world.Shape.ChangesMembers || leader.Group.Status.Configuration.Voters.Length < 2)
        {
            return false;
        }

        Change(leader, (FaultKind.LeaderRemoved, [RemoveStep(leader.Group.Status.Replica)]), mayCut: false);
        return true;
    }

    /// <summary>Requests leadership transfers to a store.</summary>
    public void HandOverTo(SimulatedStore store)
    {
        foreach (var group in _world.Groups.Keys)
        {
            if (_world.TryGetLeader(group, out var leader) && leader.Store != store
                && store.Image.Find(group)?.Replica is { Value: > 0 } replica)
            {
                _world.FaultCounts.Count(FaultKind.HandedToNobody, store.Id);
                Forget(leader.Group.TransferLeadershipAsync(replica, CancellationToken.None));
            }
        }
    }

    private void Recruit(LeaderSlot leader, Configuration configuration)
    {
        if (FreeStore(configuration) is { } store)
        {
            Change(leader, (FaultKind.LearnerAdded, [AddLearner(store)]), mayCut: false);
        }
    }

    private void ActOnLeader(IRaftGroup leader)
    {
        if (_prng.Chance(1, 3))
        {
            _world.FaultCounts.Count(FaultKind.SnapshotTaken);
            Forget(_world.AnyGroup(_prng, leader.Id)?.TakeSnapshotAsync(CancellationToken.None) ?? default);
            return;
        }

        var members = leader.Status.Configuration.Members.ToArray();
        var target = members.Length == 0 || _prng.Chance(1, 4)
            ? ReplicaId.None
            : members[_prng.NextBelow(members.Length)].Replica;
        _world.FaultCounts.Count(FaultKind.LeadershipTransferred);
        Forget((AnyOf(leader) ?? leader).TransferLeadershipAsync(target, CancellationToken.None));
    }

    private (FaultKind Kind, MemberChange[] Steps)? DrawChange(GroupStatus status)
    {
        var configuration = status.Configuration;
        var voters = configuration.Voters.ToArray();
        var learners = configuration.Learners.ToArray();
        return _prng.NextBelow(10) switch
        {
            0 or 1 when FreeStore(configuration, mayBeDown: true) is { } store =>
                (store.IsUp ? FaultKind.LearnerAdded : FaultKind.StoppedStoreAdded, [AddLearner(store)]),
            2 when voters.Length < VotersMax && FreeStore(configuration) is { } store =>
                (FaultKind.VoterAdded, [AddVoter(store)]),
            3 or 4 when learners.Length > 0 && voters.Length < VotersMax =>
                (FaultKind.LearnerPromoted, [Promote(configuration, Any(learners))]),
            5 when voters.Length > 1 => (FaultKind.VoterDemoted, [Demote(configuration, Any(voters))]),
            6 when voters.Length > 1 => (FaultKind.LeaderRemoved, [RemoveStep(status.Replica)]),
            7 when configuration.Members.Length > 1 => Removal(status, Any([.. voters, .. learners])),
            8 when learners.Length > 0 && voters.Length > 1 => (
                FaultKind.SeveralChanged,
                [Promote(configuration, Any(learners)), Demote(configuration, Any(voters))]),
            _ => (FaultKind.PriorityChanged, [Prioritize(configuration, Any(voters))]),
        };
    }

    private static (FaultKind Kind, MemberChange[] Steps)? Removal(GroupStatus status, ReplicaId replica)
    {
        var isLastVoter = status.Configuration.Voters.Length == 1 && status.Configuration.IsVoter(replica);
        return isLastVoter ? null
            : (replica == status.Replica ? FaultKind.LeaderRemoved : FaultKind.MemberRemoved, [RemoveStep(replica)]);
    }

    private (FaultKind Kind, MemberChange[] Steps)? Replacement(GroupId group, Configuration configuration)
    {
        var history = _world.Checkers[group].History;
        foreach (var member in configuration.Members)
        {
            if (history.Tracks.TryGetValue(member.Replica, out var track) && track.IsLost)
            {
                // In one change, or by the removal and the addition of a learner.
                var owner = _world.StoreOf(member.Store);
                return (
                    FaultKind.MemberReplaced,
                    owner.IsUp && configuration.IsVoter(member.Replica) && _prng.Chance(1, 2)
                        ? [RemoveStep(member.Replica), AddVoter(owner)]
                        : [RemoveStep(member.Replica)]);
            }
        }

        if (configuration.Learners.Length > 0 && configuration.Voters.Length < _world.Shape.Voters)
        {
            return (FaultKind.LearnerPromoted, [Promote(configuration, Any(configuration.Learners.ToArray()))]);
        }

        return configuration.Members.Length < _world.Shape.Voters + _world.Shape.Learners
            && FreeStore(configuration) is { } store
                ? (FaultKind.LearnerAdded, [AddLearner(store)])
                : null;
    }

    private void Change(LeaderSlot leader, (FaultKind Kind, MemberChange[] Steps)? drawn, bool mayCut = true)
    {
        if (drawn is { } wanted && IsSound(leader, wanted.Steps))
        {
            _world.FaultCounts.Count(wanted.Kind, leader.Store.Id);
            // A change that removes voters is requested from the leader, so that its end is known here.
            var isHarmless = wanted.Kind is FaultKind.LearnerAdded or FaultKind.StoppedStoreAdded
                or FaultKind.VoterAdded or FaultKind.PriorityChanged;
            var group = isHarmless ? AnyOf(leader.Group) ?? leader.Group : leader.Group;
            var steps = wanted.Steps.Select(WithoutReplica);
            var change = group.ChangeMembershipAsync(new MembershipChange(steps), CancellationToken.None);
            _world.Changes.Add(new RequestedChange(leader.Store, leader.Store.ProcessRun, AwaitAsync(change)));
            if (mayCut && _prng.Chance(1, 3))
            {
                PlanCut(leader.Store);
            }
        }
    }

    // The change may run after another one that removes the member. With its replica ID, it would then add a member
    // that no store can create, so it names only the store, as operators do.
    private static MemberChange WithoutReplica(MemberChange step) =>
        step is { Kind: MemberChangeKind.AddVoter or MemberChangeKind.AddLearner, Member.Store.Value: > 0 }
            ? step with { Member = step.Member with { Replica = ReplicaId.None, Incarnation = Incarnation.Unbound } }
            : step;

    // Isolates or crashes stores during a change: those that have the change, or those that do not have it yet.
    private void PlanCut(SimulatedStore leader) => _world.PlanAfter(
        TimeSpan.FromMicroseconds(_prng.NextBelow(_prng.Chance(1, 2) ? 500 : 20_000)), () =>
        {
            if (_world.HaveFaultsStopped)
            {
                return;
            }

            var store = _prng.Chance(2, 3) ? leader : _world.Stores[_prng.NextBelow(_world.Stores.Count)];
            _world.FaultCounts.Count(FaultKind.CutInChange, store.Id);
            if (_prng.Chance(2, 3))
            {
                _network.Isolate(store);
            }
            else
            {
                _processes.Crash(store, _prng.Chance(1, 2));
            }
        });

    private bool IsSound(LeaderSlot leader, MemberChange[] steps)
    {
        var voters = leader.Group.Status.Configuration.Voters.ToArray().ToHashSet();
        foreach (var step in steps)
        {
            if (step.Kind == MemberChangeKind.AddVoter)
            {
                voters.Add(step.Member.Replica);
            }
            else if (step.Kind != MemberChangeKind.Update)
            {
                voters.Remove(step.Member.Replica);
            }
        }

        return DiskLossRules.IsSound(_world, _world.Checkers[leader.Group.Id].History, voters);
    }

    // Every store accepts requests for the leader.
    private IRaftGroup? AnyOf(IRaftGroup leader) => _prng.Chance(1, 2) ? _world.AnyGroup(_prng, leader.Id) : null;

    // A running store without a member or replica of the group. With etcd's API, a member is added before its store
    // starts. It must not have lost its disk, because the leader may name the former incarnation then.
    private SimulatedStore? FreeStore(Configuration configuration, bool mayBeDown = false)
    {
        var taken = configuration.Members.ToArray().Select(member => member.Store).ToHashSet();
        var free = _world.Stores.Where(store => !taken.Contains(store.Id)
            && (store.IsUp || (mayBeDown && store is { WasWiped: false, IsDamaged: false, Refusal: null }))).ToArray();
        return free.Length == 0 ? null : free[_prng.NextBelow(free.Length)];
    }

    // The leader chooses the IDs of new replicas. The change names the address, as an operator does, because the
    // members may know no store that knows the new one.
    private MemberChange AddLearner(SimulatedStore store) => new(MemberChangeKind.AddLearner, NewMemberOn(store));

    private MemberChange AddVoter(SimulatedStore store) => new(MemberChangeKind.AddVoter, NewMemberOn(store));

    private Member NewMemberOn(SimulatedStore store) => new(ReplicaId.None, store.Id)
    {
        Address = _world.Network.Listed is { HaveAddresses: true } ? ListedStores.AddressOf(store.Id) : null,
    };

    private static MemberChange Promote(Configuration configuration, ReplicaId replica) =>
        new(MemberChangeKind.AddVoter, Known(configuration, replica));

    private static MemberChange Demote(Configuration configuration, ReplicaId replica) =>
        new(MemberChangeKind.AddLearner, Known(configuration, replica));

    private MemberChange Prioritize(Configuration configuration, ReplicaId replica) =>
        new(MemberChangeKind.Update, Known(configuration, replica) with { Priority = 1 + _prng.NextBelow(4) });

    private static MemberChange RemoveStep(ReplicaId replica) =>
        new(MemberChangeKind.Remove, new Member(replica, default));

    private static Member Known(Configuration configuration, ReplicaId replica) =>
        configuration.TryGetMember(replica, out var member) ? member : new Member(replica, default);

    private ReplicaId Any(ReplicaId[] replicas) => replicas[_prng.NextBelow(replicas.Length)];

    /// <summary>Ignores the result, which is visible in the group. A failure is a valid answer.</summary>
    public static void Forget(ValueTask task) => _ = AwaitAsync(task);

    private static async Task AwaitAsync(ValueTask task)
    {
        try
        {
            await task.ConfigureAwait(false);
        }
        catch (RaftException)
        {
        }
    }
}
