using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Faults;
using Sampan.Simulation.Network;
using Sampan.Simulation.Stores;
using Sampan.Simulation.Workloads;
using Sampan.Testing.Workers;

namespace Sampan.Simulation;

/// <summary>The shared state of a simulation: time, network, stores, groups and checkers.</summary>
internal sealed class SimulationWorld
{
    private readonly List<SimulatedStore> _stores = [];
    private readonly SortedDictionary<GroupId, Configuration> _groups = [];
    private readonly Dictionary<GroupId, GroupChecker> _checkers = [];
    private readonly GroupId[] _groupIds;

    // An event from another thread would have no certain place, so a seed would not repeat its history.
    private readonly int _thread = Environment.CurrentManagedThreadId;

    /// <summary>Creates the state; no store runs yet.</summary>
    public SimulationWorld(SimulationOptions options, Prng prng)
    {
        Options = options;
        Requests = new UnansweredRequests(this);
        Shape = new ClusterShape(options, prng.Fork());
        Timeline = new SimulatedTimeline(prng);
        Trace = new SimulationTrace(Timeline);
        FaultCounts.Counted = (kind, store) => Trace.Add(store, "fault", kind);
        var ids = Enumerable.Range(1, Shape.Stores).Select(id => new StoreId((ulong)id)).ToArray();
        Network = new SimulatedNetwork(Timeline, prng.Fork(), FaultCounts, ids);
        for (var i = 0; i < Shape.Groups; i++)
        {
            var group = new GroupId((ulong)i + 1);
            var initial = Configuration.Of(
                Enumerable.Range(i, Math.Min(Shape.Voters, ids.Length)).Select(k => MemberAt(ids, k)),
                Enumerable.Range(i + Shape.Voters, Shape.Learners).Select(k => MemberAt(ids, k)));
            _groups.Add(group, initial);
            _checkers.Add(group, new GroupChecker(group, initial, Shape.LeaseReads) { Situations = Situations });
        }

        Part = SimulatedPart.Factory?.Invoke(this);
        Machine = options.Machine
            ?? (Shape.Workload == SimulatedWorkload.Commands
                ? Ledger.NewMachine(Shape.SessionLifetime)
                : Part?.NewMachine());

        // Its own random numbers, so that the rest of a run does not depend on it.
        Network.Listed = new ListedStores(ids, _groups.Values, new Prng(options.Seed + 0xADD));
        _groupIds = [.. _groups.Keys];
        foreach (var id in ids)
        {
            _stores.Add(new SimulatedStore(this, id, prng.Fork()));
        }

        if (RestoredDisk.Draw(options, Shape))
        {
            RestoreAll();
        }
    }

    /// <summary>The settings.</summary>
    public SimulationOptions Options { get; }

    /// <summary>The properties of the cluster.</summary>
    public ClusterShape Shape { get; }

    /// <summary>
    /// The state machine beside the registers: of a user, with typed commands or with leases; null if there is none.
    /// </summary>
    public MachineUnderTest? Machine { get; }

    /// <summary>The part of Sampan that the workload tests; null without the package of the parts.</summary>
    public SimulatedPart? Part { get; }

    /// <summary>Simulated time and scheduled events.</summary>
    public SimulatedTimeline Timeline { get; }

    /// <summary>The last events.</summary>
    public SimulationTrace Trace { get; }

    /// <summary>The network.</summary>
    public SimulatedNetwork Network { get; }

    /// <summary>The injected faults.</summary>
    public FaultCounts FaultCounts { get; } = new();

    /// <summary>The rare situations that have occurred.</summary>
    public SortedSet<RareSituation> Situations { get; } = [];

    /// <summary>Whether faults have stopped.</summary>
    public bool HaveFaultsStopped { get; set; }

    /// <summary>Requested membership changes.</summary>
    public List<RequestedChange> Changes { get; } = [];

    /// <summary>Unanswered requests.</summary>
    public UnansweredRequests Requests { get; }

    /// <summary>Stores that stay down for good once the faults have stopped.</summary>
    public IReadOnlyCollection<SimulatedStore> Away { get; set; } = [];

    /// <summary>The stores.</summary>
    public IReadOnlyList<SimulatedStore> Stores => _stores;

    /// <summary>The groups and their first members.</summary>
    public IReadOnlyDictionary<GroupId, Configuration> Groups => _groups;

    /// <summary>The groups, in ascending order.</summary>
    public ReadOnlySpan<GroupId> GroupIds => _groupIds;

    /// <summary>The checker of each group.</summary>
    public IReadOnlyDictionary<GroupId, GroupChecker> Checkers => _checkers;

    /// <summary>Number of crashes.</summary>
    public int Crashes { get; private set; }

    /// <summary>Called when a store crashes. Its open requests get no answer.</summary>
    public Action<SimulatedStore>? StoreCrashed { get; set; }

    /// <summary>Called when a store runs again.</summary>
    public Action<SimulatedStore>? StoreStarted { get; set; }

    /// <summary>A store by its id.</summary>
    public SimulatedStore StoreOf(StoreId id) => _stores[(int)(id.Value - 1)];

    /// <summary>Whether a store is down for good.</summary>
    public bool StaysAway(SimulatedStore store) => Away.Contains(store);

    /// <summary>Draws a group.</summary>
    public GroupId AnyGroup(Prng prng) => _groupIds[prng.NextBelow(_groupIds.Length)];

    /// <summary>Draws a handle of a group at a store that has one; null if none has.</summary>
    public IRaftGroup? AnyGroup(Prng prng, GroupId group)
    {
        var first = prng.NextBelow(_stores.Count);
        for (var i = 0; i < _stores.Count; i++)
        {
            var store = _stores[(first + i) % _stores.Count];
            if (store.Groups is { } groups && groups.TryGet(group, out var raftGroup))
            {
                return Requests.Watch(store, raftGroup);
            }
        }

        return null;
    }

    /// <summary>
    /// Finds the leader of a group; if several replicas believe they lead, the one with the latest term.
    /// </summary>
    public bool TryGetLeader(GroupId group, out LeaderSlot leader)
    {
        leader = default;
        foreach (var store in _stores)
        {
            if (store.Groups is { } groups && groups.TryGet(group, out var raftGroup) && raftGroup.Status.IsLeader
                && (leader.Group is null || raftGroup.Status.Term > leader.Group.Status.Term))
            {
                leader = new LeaderSlot(store, Requests.Watch(store, raftGroup));
            }
        }

        return leader.Group is not null;
    }

    /// <summary>Schedules an action at a time.</summary>
    public void Plan(Instant at, Action action) => Timeline.Schedule(at, action);

    /// <summary>Schedules an action after a delay.</summary>
    public void PlanAfter(TimeSpan delay, Action action)
    {
        Invariant.Holds(Environment.CurrentManagedThreadId == _thread);
        Timeline.Schedule(Timeline.Now.After(delay), action);
    }

    /// <summary>Plans the restart of a store that is down, as after a crash.</summary>
    public void StartSoon(SimulatedStore store) => StoreCrashed?.Invoke(store);

    /// <summary>A store runs and bootstraps its groups, unless it did so before.</summary>
    public void Started(SimulatedStore store)
    {
        Invariant.Holds(store.Groups is not null);
        StoreStarted?.Invoke(store);
        foreach (var (group, initial) in _groups)
        {
            // The only initial voter has no other store to ask, and would begin a second group
            // (docs/internals/identity.md).
            if (store.Bootstraps && !(store.WasWiped && initial.Voters.Length == 1)
                && IsMember(initial, store.Id) && !store.Groups.TryGet(group, out _))
            {
                // The store may crash before the group is durable; the next start repeats it. A removed replica is
                // refused.
                var none = CancellationToken.None;
                var created = store.Groups.CreateAsync(group, initial, none).AsTask();
                Requests.Add(store, store.ProcessRun, $"the bootstrap of group {group}", created, none);
            }
        }
    }

    /// <summary>A store crashed and will restart.</summary>
    public void Crashed(SimulatedStore store, bool wasStarting)
    {
        Crashes++;
        if (wasStarting)
        {
            FaultCounts.Count(FaultKind.DiedInStart);
        }

        StoreCrashed?.Invoke(store);
    }

    /// <summary>Whether a store believes that it leads a group.</summary>
    public bool LeadsSome(SimulatedStore store) =>
        store.Groups is { } groups
        && _groupIds.Any(group => groups.TryGet(group, out var raftGroup) && raftGroup.Status.IsLeader);

    /// <summary>Whether a configuration names a store.</summary>
    public static bool IsMember(Configuration configuration, StoreId store)
    {
        foreach (var member in configuration.Members)
        {
            if (member.Store == store)
            {
                return true;
            }
        }

        return false;
    }

    private void RestoreAll()
    {
        var (group, initial) = _groups.Single();
        foreach (var member in initial.Members)
        {
            var store = StoreOf(member.Store);
            store.Restore();
            var image = store.Image.Find(group);
            Invariant.Holds(image is not null);
            _checkers[group].History.TrackOf(store.Id, member.Replica, image);
        }
    }

    // The first replica of a group on a store has the store's number.
    private static Member MemberAt(StoreId[] ids, int position)
    {
        var store = ids[position % ids.Length];
        return new Member(new ReplicaId(store.Value), store);
    }
}
