using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.State;
using Sampan.Regions.Agents;
using Sampan.TestSupport;
using static Sampan.Regions.Tests.Fixture.Decisions;

namespace Sampan.Regions.Tests;

/// <summary>
/// Purpose: stores create, report and move queue regions, whatever their state machine is, and without RocksDB.
/// </summary>
[Trait("Level", "Slow")]
public sealed class QueuePlacementTests
{
    private static readonly ulong _first = RegionNumber.OfQueue(1);

    [Fact]
    public async Task Queue_without_keys_needs_no_library_and_survives_a_drain_and_a_rescue()
    {
        await using var cluster = await TestCluster.StartAsync(4, groups => Declare(groups, hasKeys: false));
        var ready = await DemandAsync(cluster);
        var placement = cluster.Group<PlacementState>(1, RegionNumber.Placement.Value);
        Assert.All(ready, group => Assert.Equal(3, StoreOf(cluster).Replicas.Of(group).Count));
        await WaitAsync(placement, state => QueueRegions.FindReady(state).Length == 16);

        await placement.ProposeAsync(new DrainStore(4, IsDraining: true));
        await WaitAsync(placement, state => state.Regions.Values.All(
                region => region is { Goal: null, Report.Voters: [1, 2, 3] })
            && state.Regions.Values.CountBy(region => region.Report?.Leader ?? 0).All(led => led.Value is 5 or 6));

        await placement.ProposeAsync(new BeginRescue("test"));
        await WaitAsync(placement, state => state.Rescue == 0);
        Assert.Equal(
            (16, 16, 0, 0, 0),
            await placement.ReadAsync(state => (
                state.Regions.Count,
                QueueRegions.FindReady(state).Length,
                state.LostRegions.Count,
                state.Warnings.Length,
                state.Decisions.Count(decision => decision is { Region: 0, Failure: not null }))));
    }

    [Fact]
    public async Task One_rescue_covers_keys_and_queue_regions()
    {
        await using var cluster = await TestCluster.StartAsync(5, groups => Declare(groups, hasKeys: true));
        var placement = cluster.Group<PlacementState>(1, RegionNumber.Placement.Value);

        // Five founders begin with five voters for each region, which two lost stores would not harm.
        await WaitAsync(placement, state => state.Stores.Count == 5);
        await placement.ProposeAsync(new SetRule(PlacementRule.Default));
        await placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
        await DemandAsync(cluster);
        await cluster.Store(1).KeyValues().PutAsync("a", "1");
        await WaitAsync(placement, state => state.Regions.Count == 21
            && state.Regions.Values.All(region => region is { Goal: null, Report.Voters.Length: 3 }));
        await DecideAsync(placement, 1, Goal.OfMembers([3, 4, 5], []));
        await DecideAsync(placement, _first, Goal.OfMembers([3, 4, 5], []));
        await WaitForAsync(placement, "(first) .. (last)");
        await cluster.Store(3).KeyValues().GetAsync("a");
        cluster.Kill(4);
        cluster.Kill(5);
        await RemoveAsync(placement, 4);
        await RemoveAsync(placement, 5);

        await WaitAsync(placement, state => state.Warnings.Contains(
            "region q1 has no majority without 4 5; `sampan region rescue` continues it from its newest copy"));
        await placement.ProposeAsync(new BeginRescue("test"));
        await WaitAsync(placement, state => state.LostRegions.SetEquals([1UL]) && state.Warnings.Length == 0
            && QueueRegions.Of(state).All(region => region is { Rescuer: 0, Report.Voters: [1, 2, 3] })
            && !cluster.Store(3).Raft.TryGet(RegionNumber.ToGroup(1), out _));

        Assert.Equal("1", (await cluster.Store(1).KeyValues().GetAsync("a"))?.Value.ToString());
        Assert.Equal(
            "continue it on 3 alone",
            await placement.ReadAsync(state => state.Decisions.Single(
                one => one.Region == _first && one.Text.StartsWith("continue", StringComparison.Ordinal)).Text));
    }

    /// <summary>A leader that has lost its majority still leads for an election timeout.</summary>
    [Fact]
    public async Task Chosen_store_does_not_report_the_lost_group()
    {
        await using var cluster = await StartWithoutJobsAsync();
        await cluster.Store(1).Raft.CreateAsync(RegionNumber.ToGroup(_first), StoreHost.VotersOn([1, 2, 3]), default);
        var reporter = new RegionReporter(cluster.Store(1).Host, StoreOf(cluster), new(), new EmptyQueue());
        var state = new PlacementState();
        await Poll.UntilAsync(() => reporter.Next(state, led: [_first], isRegular: false)?.Regions.Length == 1);

        QueueRegions.Ensure(state, _first).Rescuer = 1;

        Assert.Equal(0, reporter.Next(state, led: [_first], isRegular: false)?.Regions.Length);
    }

    [Fact]
    public async Task Late_report_of_the_lost_group_does_not_end_the_rescue()
    {
        await using var cluster = await StartWithoutJobsAsync();
        var (store, placement) = (cluster.Store(1), cluster.Group<PlacementState>(1, RegionNumber.Placement.Value));
        await store.Raft.CreateAsync(RegionNumber.ToGroup(_first), StoreHost.VotersOn([1, 2, 3]), default);
        var report = new Report
        {
            Store = new ReportedStore { Store = 1, Incarnation = "1", TotalBytes = 1L << 40, FreeBytes = 1L << 40 },
            Regions = [new() { Region = _first, Term = 1, Version = 0, Leader = 1, Voters = [1, 2, 3], Learners = [] }],
        };
        await placement.ProposeAsync(report);
        var rescue = await placement.ProposeAsync(new BeginRescue("test"));
        var deciding = new PlacementLeader(store.Host, new(), new(), new(placement.Raft.Status.Term, default))
            .TryDecideAsync(store.Raft, placement.Raft, TimeSpan.FromMinutes(1));
        await WaitAsync(placement, state => state.Regions[_first].Rescuer == 1);

        await placement.ProposeAsync(report);

        await deciding;
        Assert.Equal(rescue, await placement.ReadAsync(state => state.Rescue));
    }

    // As in a server, the first region of keys exists only on demand.
    private static void Declare(SampanGroups groups, bool hasKeys, bool hasJobs = true)
    {
        var store = new RegionStore(hasKeys ? new() : new() { FindProblem = () => "the library is missing" });
        groups.AddGroup(RegionNumber.Placement.Value, PlacementCommands.CreateSet());
        groups.Add(new EmptyRegions { IsMovable = true, Shared = store });
        if (hasKeys)
        {
            groups.Add(new RegionRange(store));
        }
        else
        {
            store.Open(AppContext.BaseDirectory, new Io.OsFileSystem(), TimeProvider.System);
        }

        if (hasJobs)
        {
            groups.AddJobs(host => store.DeclareJobs(host, new EmptyQueue()));
        }
    }

    private static RegionStore StoreOf(TestCluster cluster) =>
        Assert.IsType<RegionStore>(cluster.Store(1).Host.Find(RegionNumber.ToGroup(_first))?.Shared);

    private static Task<IReadOnlyList<GroupId>> DemandAsync(TestCluster cluster) =>
        new QueuePlacement(cluster.Store(1).Host, StoreOf(cluster), new EmptyQueue()).DemandAsync(default);

    private static Task<TestCluster> StartWithoutJobsAsync() =>
        TestCluster.StartAsync(1, groups => Declare(groups, hasKeys: false, hasJobs: false));

    private sealed class EmptyRegions()
        : GroupRange(RegionNumber.ToGroup(_first).Value, ulong.MaxValue, new EmptyMachine(), isDynamic: true)
    {
        public override RaftException? ObjectionTo(ReadOnlySpan<byte> request, bool isCommand) => null;

        public override void AddAnswers(StoreHost host) => (Shared as RegionStore)?.AddAnswers(host);
    }

    /// <summary>Like the machine of a queue region, it answers the empty query of a rescue.</summary>
    private sealed class EmptyMachine : IStateMachineFactory, IStateMachine
    {
        public ulong AppliedIndex => 0;

        public IStateMachine Create(GroupId group) => new EmptyMachine();

        public void Delete(GroupId group)
        {
            // It has no files.
        }

        public int Apply(ApplyContext context, ReadOnlySpan<Command> commands) => commands.Length;

        public void Read(ReadContext context, ReadOnlyMemory<byte> query) => context.Return(query);

        public ISnapshotWriter BeginSnapshot() => throw new NotSupportedException("the logs are too short");

        public void Install(ISnapshotSource snapshot) => throw new NotSupportedException("the logs are too short");
    }

    private sealed class EmptyQueue : IPlacedQueue
    {
        public bool HasKafkaAddress => true;

        public long SizeOf(GroupId region) => 1000;

        public Task<byte[]> PlanSkipAsync(GroupId region, bool isEmpty, CancellationToken cancellation) =>
            Task.FromResult<byte[]>([]);

        public Task<string> NamePartitionsAsync(GroupId region, CancellationToken cancellation) => Task.FromResult("");
    }
}
