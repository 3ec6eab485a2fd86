using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.State;
using Sampan.Regions.Agents;
using Sampan.Regions.Moves;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Regions.Tests;

/// <summary>Single steps of the jobs, in stores that do not run them.</summary>
public sealed class AgentTests
{
    private static readonly GroupId _first = RegionNumber.ToGroup(RegionNumber.First);
    private static readonly TimeSpan _late = TimeSpan.FromMinutes(1);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Placement_leader_waits_for_the_first_reports_of_voters()
    {
        await using var cluster = await StartAsync(1);
        var placement = cluster.Group<PlacementState>(1);
        await placement.ProposeAsync(ReportOf(voters: [1, 2, 3]));

        await DecideAsync(cluster, placement.Raft.Status.Term, TimeSpan.Zero);
        Assert.Equal(0, await placement.ReadAsync(state => state.Warnings.Length));

        await DecideAsync(cluster, placement.Raft.Status.Term, _late);
        Assert.Contains("no majority", await placement.ReadAsync(state => state.Warnings[0]), StringComparison.Ordinal);
    }

    /// <summary>An exception would stop the store. Here the proposal of a warning fails because of its term.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Placement_leader_survives_a_failed_proposal()
    {
        await using var cluster = await StartAsync(1);
        var placement = cluster.Group<PlacementState>(1);
        await placement.ProposeAsync(ReportOf(voters: [1, 2, 3]));

        Assert.False(await DecideAsync(cluster, placement.Raft.Status.Term + 1, _late));

        Assert.Equal(0, await placement.ReadAsync(state => state.Warnings.Length));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Goals_wake_the_jobs_and_reports_do_not()
    {
        await using var cluster = await StartAsync(1);
        var (placement, goals) = (cluster.Group<PlacementState>(1), new GoalSignal());
        await new PlacementCopier(goals).ReadAsync(placement.Raft, CancellationToken.None);
        var (changed, report) = (goals.Next, ReportOf(voters: [1]));

        await placement.ProposeAsync(report);
        Assert.False(changed.IsCompleted);

        var decision = await placement.ProposeAsync(Decide.For(report.Regions[0], Goal.OfSplit(0), "test"));
        Assert.True(changed.IsCompleted);

        changed = goals.Next;
        Assert.False(changed.IsCompleted);
        await placement.ProposeAsync(new EndGoal(1, decision));
        Assert.True(changed.IsCompleted);
    }

    /// <summary>A transfer would refuse the region's writes for an election timeout, and then throw.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Agent_transfers_no_leadership_to_a_disconnected_store()
    {
        await using var cluster = await StartAsync(3);
        var leader = await cluster.LeaderAsync(_first.Value);
        var (store, gone) = (cluster.Store(leader), (leader % 3) + 1);
        var state = new PlacementState();
        state.Regions[1] = new KnownRegion { Region = 1, Goal = Goal.OfLeader(gone) };
        cluster.Kill(gone);
        await Poll.UntilAsync(() => store.Host.Transport?.IsConnected(new StoreId(gone)) != true);

        var agent = new RegionAgent(store.Host, RegionsOf(store), ReporterOf(store), _late, queue: null);

        Assert.False(await agent.StepAsync(1, state, new MoveSeries(store.Time), CancellationToken.None));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Agent_removes_no_voter_that_the_majority_needs()
    {
        await using var cluster = await StartAsync(3);
        var leader = await cluster.LeaderAsync(_first.Value);
        var (store, gone) = (cluster.Store(leader), (leader % 3) + 1);
        var state = new PlacementState { Rules = { new PlacementRule { Prefix = [], Voters = 1 } } };
        state.Regions[1] = new KnownRegion { Region = 1, Goal = Goal.OfMembers([leader, gone], []) };
        cluster.Kill(gone);
        await Poll.UntilAsync(() => store.Host.Transport?.IsConnected(new StoreId(gone)) != true);

        var agent = new RegionAgent(store.Host, RegionsOf(store), ReporterOf(store), _late, queue: null);

        Assert.False(await agent.StepAsync(1, state, new MoveSeries(store.Time), CancellationToken.None));
        Assert.Equal(3, ReporterOf(store).Find(1)?.Members.Voters.Length);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Follower_knows_the_load_when_it_begins_to_lead()
    {
        await using var cluster = await StartAsync(3);
        var follower = cluster.Store((await cluster.LeaderAsync(_first.Value) % 3) + 1);
        var keys = follower.KeyValues();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(key => keys.PutAsync($"{key}", "value").AsTask()));
        var reporter = ReporterOf(follower);

        reporter.Measure(seconds: 2);

        var report = reporter.Next(new PlacementState(), led: [1], isRegular: true);
        Assert.InRange(Assert.Single(report?.Regions ?? []).RequestsPerSecond, 10, long.MaxValue);
    }

    /// <summary>Otherwise the region would be split at its end again and again, each time by one chunk.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task Region_grows_at_its_end_only_while_writes_ascend_there()
    {
        await using var cluster = await StartAsync(1);
        var (store, second) = (cluster.Store(1), RegionNumber.ToGroup(2));
        var options = new KeyValueOptions { Placement = new PlacementOptions { SplitBytes = 1 << 20 } };
        var (keys, reporter) = (store.KeyValues(), new RegionReporter(store.Host, RegionsOf(store), options, null));
        await keys.PutAsync("m", "value");

        await AscendAsync("m", key => keys.GetAsync(key).AsTask());
        Assert.False(GrowsAtEnd());

        await AscendAsync("m", PutAsync);
        Assert.True(GrowsAtEnd());

        await store.Raft.CreateAsync(second, StoreHost.VotersOn([1]), CancellationToken.None);
        var mover = new RegionMover(group => new RegionClient(new LocalChannel(group, store.Host), _late, store.Time));
        var search = new ChunkSearch { IsAtEnd = true, BytesMax = 1 };
        await mover.MoveNextAsync(_first, second, search, CancellationToken.None);
        Assert.False(GrowsAtEnd());

        await AscendAsync("a", PutAsync);
        Assert.False(GrowsAtEnd());

        Task PutAsync(string key) => keys.PutAsync(key, new byte[300]).AsTask();

        bool GrowsAtEnd()
        {
            // RocksDB estimates the size of keys in memory by chance.
            RegionsOf(store).Database.Flush();
            var report = reporter.Next(new PlacementState(), led: [1], isRegular: true);
            return Assert.Single(report?.Regions ?? []).GrowsAtEnd;
        }

        // Each 16th request is sampled, so the order within a smaller batch does not matter.
        static async Task AscendAsync(string prefix, Func<string, Task> send)
        {
            foreach (var batch in Enumerable.Range(0, 1100).Chunk(8))
            {
                await Task.WhenAll(batch.Select(number => send($"{prefix}{number:0000}")));
            }
        }
    }

    [Fact]
    public void Chunks_grow_until_slow_moves_have_caught_up()
    {
        var time = new ManualTime();
        var series = new MoveSeries(time);
        Assert.Equal(256, series.PlanBytes() >> 10);

        time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Equal([1024, 563, 256], Enumerable.Range(0, 3).Select(_ => series.PlanBytes() >> 10));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_move_finds_the_next_one()
    {
        await using var cluster = await StartAsync(1);
        var (store, second) = (cluster.Store(1), RegionNumber.ToGroup(2));
        await store.KeyValues().WriteAsync([KeyWrite.Put("a", "1"), KeyWrite.Put("b", "2"), KeyWrite.Put("c", "3")]);
        await store.Raft.CreateAsync(second, StoreHost.VotersOn([1]), CancellationToken.None);
        var mover = new RegionMover(group => new RegionClient(new LocalChannel(group, store.Host), _late, store.Time));
        var series = new MoveSeries(store.Time);
        var search = new ChunkSearch { IsAtEnd = true, MayEmptyRegion = true, BytesMax = 1 };
        var found = new List<string?>();

        while (await mover.MoveNextAsync(_first, second, search, CancellationToken.None, series))
        {
            found.Add(KeyBounds.Of(series.Next?.Chunk)?.ToString());
        }

        Assert.Equal(["b .. c", "(first) .. b", null], found);
    }

    private static Task<TestCluster> StartAsync(int stores) => TestCluster.StartAsync(stores, groups =>
    {
        groups.AddGroup(RegionNumber.Placement.Value, PlacementCommands.CreateSet());
        groups.Add(new RegionRange(new RegionStore(new KeyValueOptions())));
    });

    private static RegionStore RegionsOf(SampanStore store) =>
        Assert.IsType<RegionStore>(store.Host.Find(_first)?.Shared);

    private static RegionReporter ReporterOf(SampanStore store) =>
        new(store.Host, RegionsOf(store), new KeyValueOptions(), queue: null);

    private static Task<bool> DecideAsync(TestCluster cluster, ulong term, TimeSpan age) => new PlacementLeader(
            cluster.Store(1).Host, new PlacementOptions(), new GoalSignal(), new(term, CancellationToken.None))
        .TryDecideAsync(cluster.Store(1).Raft, cluster.Group<PlacementState>(1).Raft, age);

    // Store 1 leads region 1, which has all keys.
    private static Report ReportOf(ulong[] voters) => new()
    {
        Store = new ReportedStore { Store = 1, Incarnation = "1", TotalBytes = 1L << 40, FreeBytes = 1L << 40 },
        Regions =
        [
            new ReportedRegion
            {
                Region = 1, Term = 1, Version = 1, Keys = KeyBounds.Of(Base.KeyRange.From(default)), Leader = 1,
                Voters = voters, Learners = [],
            },
        ],
    };
}
