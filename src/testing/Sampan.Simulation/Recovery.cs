using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Requests;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;

namespace Sampan.Simulation;

/// <summary>
/// The second part of a simulation, without faults and with a majority of each group. Within ten election timeouts
/// there must be leaders, all requests must have ended, all replicas must agree, and removed replicas must be silent.
/// Then every member must answer requests within the same time.
/// </summary>
internal sealed class Recovery
{
    private readonly SimulationWorld _world;
    private readonly RegisterClients _clients;
    private readonly IPartClients? _partClients;
    private readonly TimeSpan _timeLimit;
    private readonly SortedDictionary<GroupId, ulong> _committed = [];
    private Instant _end;
    private long _backlog;

    /// <summary>Creates the checks.</summary>
    public Recovery(SimulationWorld world, RegisterClients clients, IPartClients? partClients)
    {
        _partClients = partClients;
        _world = world;
        _clients = clients;
        _timeLimit = world.Stores.Max(store => store.Timeout) * 10;
    }

    /// <summary>Runs until the cluster has recovered.</summary>
    public void Run()
    {
        BeginWait();
        Await(HaveLeaders, () => "some group has no leader");
        _partClients?.AwaitEnd(this);
        AwaitChangesWithLostLearners();
        Await(AreAnswered, DescribeOpen);
        Await(AreStable, () => "some group is in a joint state, lacks a member's replica, or has one that was removed");
        Await(AreEqual, () => "replicas are not equal");
        _partClients?.AwaitCleanup(this);
        if (_world.Options.HasFaults && _world.Options.Seed % 2 == 0)
        {
            LoseStoreAtRest();
        }

        foreach (var group in _world.Groups.Keys)
        {
            foreach (var store in MembersOf(group))
            {
                Probe(store, group, isRead: false);
                Probe(store, group, isRead: true);
            }
        }

        BeginWait();
        Await(AreAnswered, DescribeOpen);
        Await(AreEqual, () => "replicas are not equal");
    }

    /// <summary>Waits for clients whose last requests can be behind a backlog of entries.</summary>
    public void AwaitClients(Func<bool> haveAllEnded, Func<string> complaint)
    {
        foreach (var group in _world.Groups.Keys)
        {
            _committed[group] = StatusesOf(group).Select(status => status.CommitIndex).Append(0UL).Max();
        }

        _backlog = CountBacklog();

        // Paused callers must return, and the members need seconds for each abandoned write.
        BeginWait(times: _world.Shape.Workload == SimulatedWorkload.Transactions ? 10 : 3);
        Await(haveAllEnded, complaint);
        BeginWait();
    }

    /// <summary>
    /// A store is lost after a quiet time: one that leads a hibernating group, if any does. No request wakes the group,
    /// and the store stays down, so the group must notice the loss itself. Refused connections show the end of a
    /// process at once; the loss of a host is only noticed by missing heartbeats.
    /// </summary>
    private void LoseStoreAtRest()
    {
        _world.Timeline.RunUntil(_world.Timeline.Now.After(_timeLimit / 2));
        var leaders = _world.Stores.Where(
            store => store.IsUp && _world.LeadsSome(store) && DiskLossRules.CanLose(_world, [.. _world.Away, store]));
        if (leaders.OrderByDescending(LeadsHibernating).FirstOrDefault() is { } lost)
        {
            _world.Away = [.. _world.Away, lost];
            var losesHost = _world.Options.Seed % 4 == 0;
            if (losesHost)
            {
                _world.Network.LoseHost(lost.Id);
            }

            lost.Crash(losesHost);
            BeginWait();
            Await(HaveLeaders, () => $"some group has no leader since store {lost.Id} was lost at rest");
        }
    }

    // A leader gives a new voter 60 election timeouts to make progress, also if its store refuses to start.
    private void AwaitChangesWithLostLearners()
    {
        if (_world.Requests.HasChange() && _world.Groups.Keys.Any(HasLostLearner))
        {
            BeginWait(times: 7);
            Await(() => !_world.Requests.HasChange(), DescribeOpen);
            BeginWait();
        }
    }

    private bool HasLostLearner(GroupId group) => LeaderOf(group)?.Status.Configuration is { } configuration
        && configuration.Members.ToArray().Any(
            member => configuration.IsLearner(member.Replica) && _world.StoreOf(member.Store).Refusal is not null);

    private static bool LeadsHibernating(SimulatedStore store) => store.Groups?.List()
        .Any(group => group.Status.IsLeader && group is RaftGroup { Core.Hibernation.IsActive: true }) == true;

    /// <summary>Sets the time limit of the following waits, as a multiple of ten election timeouts.</summary>
    public void BeginWait(int times = 1) => _end = _world.Timeline.Now.After(_timeLimit * times);

    /// <summary>Runs the simulation until a condition holds. Fails at the time limit.</summary>
    public void Await(Func<bool> isReached, Func<string> complaint)
    {
        while (!isReached())
        {
            if (!_world.Timeline.Step() || (_world.Timeline.Now > _end && !MaybeWaitForBacklog()))
            {
                throw new SimulationFailedException(
                    $"not within {_timeLimit.TotalMilliseconds} ms after the faults: {complaint()}: {Describe()}");
            }
        }
    }

    // Moves let a single voter get hundreds of entries ahead, and a seed can allow one entry for each round trip. So
    // the limit begins again while replicas receive entries from before the end of the faults.
    private bool MaybeWaitForBacklog()
    {
        var before = _backlog;
        _backlog = CountBacklog();
        if (_backlog < before)
        {
            _world.Situations.Add(RareSituation.LongBacklog);
            BeginWait();
        }

        return _backlog < before;
    }

    private long CountBacklog() => _committed.Sum(group => StatusesOf(group.Key)
        .Sum(status => Math.Max(0, (long)group.Value - (long)status.AppliedIndex)));

    private IEnumerable<GroupStatus> StatusesOf(GroupId group) => _world.Stores
        .Select(store => store.Groups?.TryGet(group, out var found) == true ? found.Status : null)
        .OfType<GroupStatus>();

    // A write or read through a store must succeed, possibly after some retries.
    private void Probe(SimulatedStore store, GroupId group, bool isRead)
    {
        var hasSucceeded = false;
        var isPending = false;
        var failure = string.Empty;
        BeginWait();
        Await(
            () =>
            {
                if (!isPending && !hasSucceeded)
                {
                    isPending = _clients.TryCall(store, group, isRead, Ended);
                }

                // A damaged disk may be found only now and stop its store.
                return hasSucceeded || store.Refusal is not null;
            },
            () => $"a {(isRead ? "read" : "write")} of group {group} through store {store.Id} did not succeed: "
                + failure);

        void Ended(ClientCall call)
        {
            hasSucceeded = call.Failure is null;
            failure = call.Failure?.Message ?? string.Empty;
            _world.PlanAfter(_world.Options.ElectionTimeout / 20, () => isPending = false);
        }
    }

    // The clients must also have checked their answers.
    private bool AreAnswered() => _clients.Open.Count == 0 && _world.Requests.List().Count == 0;

    private bool HaveLeaders() => _world.Groups.Keys.All(group => LeaderOf(group) is not null);

    private bool AreStable() => _world.Groups.Keys.All(IsStable);

    // Whether a replica can find out that it was removed (docs/internals/identity.md). Before its log names it, it
    // needs a configuration, and members that have committed an entry of a later term than its own.
    private static bool CanLearnOfRemoval(IRaftGroup raftGroup, ulong leaderTerm) =>
        raftGroup is not RaftGroup { Core: { } core }
        || core.ConfigurationAt(core.CommitIndex).Configuration.Contains(raftGroup.Status.Replica)
        || (core.ConfigurationAt(ulong.MaxValue).Configuration.Members.Length > 0 && core.Term < leaderTerm);

    private bool IsStable(GroupId group)
    {
        if (LeaderOf(group)?.Status is not { } leader || leader.Configuration.IsJoint)
        {
            return false;
        }

        var isLeaderMember = leader.Configuration.TryGetMember(leader.Leader, out var leading);
        foreach (var store in _world.Stores)
        {
            if (store.Groups is { } groups && groups.TryGet(group, out var raftGroup)
                && !leader.Configuration.Contains(raftGroup.Status.Replica)
                && CanLearnOfRemoval(raftGroup, leader.Term) && !IsGhost(store, group)
                && !(isLeaderMember && Refuses(_world.StoreOf(leading.Store), store.Id, store.Image.Incarnation)))
            {
                return false;
            }
        }

        return leader.Configuration.Members.ToArray()
            .All(member => HasItsReplica(group, member) || Refuses(_world.StoreOf(member.Store), leading));
    }

    // The faults can end when a store with a new disk is replaced in only some groups. A store that has none of these,
    // but others that still name the former incarnation, refuses it.
    private static bool Refuses(SimulatedStore store, Member other) => Refuses(store, other.Store, other.Incarnation);

    private static bool Refuses(SimulatedStore store, StoreId peer, Incarnation incarnation)
    {
        var named = (store.Groups?.List() ?? []).SelectMany(group => group.Status.Configuration.Members.ToArray())
            .Where(member => member.Store == peer && member.Incarnation.IsBound).ToArray();
        return named.Length > 0 && incarnation.IsBound
            && Array.TrueForAll(named, member => member.Incarnation != incarnation);
    }

    // Every member gets its incarnation and its replica, unless its store has lost the disk with that incarnation.
    private bool HasItsReplica(GroupId group, Member member)
    {
        var store = _world.StoreOf(member.Store);
        var isThere = store.Image.Find(group)?.Replica == member.Replica;
        return !store.IsUp || (member.Incarnation.IsBound && (isThere || HasLostDisk(store, member)));
    }

    // The disk may have been lost before the replica was created.
    private static bool HasLostDisk(SimulatedStore store, Member member) =>
        member.Incarnation.IsBound && member.Incarnation != store.Image.Incarnation;

    // Hashes are expensive, so they are computed when all replicas have caught up.
    private bool AreEqual() => _world.Groups.Keys.All(group => IsEqual(group, comparesStates: false))
        && _world.Groups.Keys.All(group => IsEqual(group, comparesStates: true));

    private bool IsEqual(GroupId group, bool comparesStates)
    {
        ISimulatedMachine? first = null;
        foreach (var store in MembersOf(group))
        {
            var machine = store.Machines?.Find(group);
            first ??= machine;
            if (machine is null || first is null || machine.LastIndex != first.LastIndex)
            {
                return false;
            }

            if (comparesStates && machine.Hash != first.Hash)
            {
                throw new SimulationFailedException(
                    $"group {group}: replicas differ at index {first.LastIndex}: {Describe()}");
            }
        }

        return true;
    }

    private IRaftGroup? LeaderOf(GroupId group)
    {
        IRaftGroup? leader = null;
        foreach (var store in _world.Stores)
        {
            if (store.Groups is { } groups && groups.TryGet(group, out var raftGroup) && raftGroup.Status.IsLeader
                && raftGroup.Status.Term > (leader?.Status.Term ?? 0))
            {
                leader = raftGroup;
            }
        }

        return leader;
    }

    // The running stores with a member of the group that has its disk.
    private List<SimulatedStore> MembersOf(GroupId group)
    {
        var members = new List<SimulatedStore>();
        if (LeaderOf(group)?.Status is { } leader)
        {
            leader.Configuration.TryGetMember(leader.Leader, out var leading);
            foreach (var member in leader.Configuration.Members)
            {
                var store = _world.StoreOf(member.Store);
                if (store.IsUp && store.Image.Find(group)?.Replica == member.Replica && !IsGhost(store, group)
                    && !(HasNoConfiguration(store, group) && Refuses(store, leading)))
                {
                    members.Add(store);
                }
            }
        }

        return members;
    }

    // Such a replica knows no member that it could ask for the leader's incarnation.
    private static bool HasNoConfiguration(SimulatedStore store, GroupId group) =>
        store.Groups?.TryGet(group, out var found) == true && found.Status.Configuration.Members.Length == 0;

    // A replica that was bootstrapped again on an empty disk takes no part. Other stores refuse its store, so it does
    // not learn of its removal either: it waits for an operator.
    private bool IsGhost(SimulatedStore store, GroupId group) =>
        store.Image.Find(group) is { } image
        && _world.Checkers[group].History.Tracks.TryGetValue(image.Replica, out var track) && track.Image != image;

    private string DescribeOpen()
    {
        var open = _world.Requests.List();
        return $"{open.Count} requests have no answer: {string.Join("; ", open.Take(3))}";
    }

    private string Describe()
    {
        var lines = new List<string>();
        foreach (var group in _world.Groups.Keys.Take(3))
        {
            foreach (var store in _world.Stores)
            {
                if (store.Groups is null || !store.Groups.TryGet(group, out var raftGroup))
                {
                    lines.Add($"group {group} at store {store.Id}: {(store.IsUp ? "none" : "down")}");
                    continue;
                }

                var status = raftGroup.Status;
                lines.Add($"group {group} at store {store.Id}: replica {status.Replica} term {status.Term} leader "
                    + $"{status.Leader} commit {status.CommitIndex} applied {status.AppliedIndex} log "
                    + $"{status.FirstIndex}..{status.LastIndex} {status.Configuration} {status.Failure}");
            }
        }

        lines.AddRange(_world.Stores.Select(store => $"store {store.Id}: {store.LastWarning}"));
        lines.AddRange(_world.Network.Pairs.Select(pair => pair.ToString()));
        return string.Join("\n", lines);
    }
}
