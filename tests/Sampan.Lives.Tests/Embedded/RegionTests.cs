using Sampan.GroupAccess;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.State;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>The regions of embedded stores split, move and are rescued.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class RegionTests(Simulator simulator)
{
    private static readonly GroupId _first = RegionNumber.ToGroup(RegionNumber.First);

    [Fact]
    public Task Full_regions_split_and_leave_a_draining_store() => simulator.RunAsync(world => KeyValueCluster.Run(
        world,
        stores: 5,
        async cluster =>
        {
            var keys = cluster[1].KeyValues();
            for (var key = 0; key < 500; key++)
            {
                await keys.PutAsync($"{key:000}", new byte[5000]);
            }

            // Each region gets three copies, and all together are on all stores.
            await cluster.WaitAsync(state => state.Regions.Count > 2 && StoresOf(state) is { Length: 5 });
            await cluster.Placement.ProposeAsync(new DrainStore(5, IsDraining: true));
            await cluster.WaitAsync(state => StoresOf(state) is [1, 2, 3, 4]);
            for (var store = 1UL; store <= 5; store++)
            {
                Assert.Equal(500, await cluster[store].KeyValues().ScanAsync(string.Empty, string.Empty).CountAsync());
            }
        },
        new PlacementOptions { SplitBytes = 1 << 20, MergeBytes = 0 }));

    [Fact]
    public Task Leaders_are_gathered_until_their_store_is_short_of_CPU_time() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            var keys = cluster[2].KeyValues();
            await keys.PutAsync("a", "1");
            await cluster.DecideAsync(1, Goal.OfSplit(target: 0, "m"u8.ToArray()));
            await cluster.WaitForAsync("(first) .. m", "m .. (last)");
            await cluster.LeadAsync(2, _first);
            await cluster.LeadAsync(3, RegionNumber.ToGroup(2));
            await cluster.WaitAsync(state => LeadersOf(state) is [2, 3]);

            world.Skip(TimeSpan.FromMinutes(10));
            await cluster.WaitAsync(state => LeadersOf(state) is [2]);

            await ReadForHalfAMinuteAsync(cpuTimePerStep: TimeSpan.Zero);
            Assert.Equal(2UL, Assert.Single(await cluster.Placement.ReadAsync(LeadersOf)));

            await ReadForHalfAMinuteAsync(cpuTimePerStep: TimeSpan.FromSeconds(5));
            Assert.Equal(2, (await cluster.Placement.ReadAsync(LeadersOf)).Length);

            async Task ReadForHalfAMinuteAsync(TimeSpan cpuTimePerStep)
            {
                for (var step = 0; step < 120; step++)
                {
                    await Task.WhenAll(
                        Enumerable.Range(0, 100).Select(i => keys.GetAsync(i % 2 == 0 ? "a" : "x").AsTask()));
                    cluster.ComputerOf(2).CpuTime += cpuTimePerStep;
                    await world.PassAsync(TimeSpan.FromMilliseconds(250));
                }
            }

            static ulong[] LeadersOf(PlacementState state) =>
                [.. state.Regions.Values.Select(region => region.Report?.Leader ?? 0).Distinct().Order()];
        }));

    /// <summary>Otherwise both regions would pass the same keys to each other for ever.</summary>
    [Fact]
    public Task A_running_merge_gives_way_to_a_later_one_in_the_other_direction() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            await cluster.Placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
            for (var key = 0; key < 400; key++)
            {
                await cluster[1].KeyValues().PutAsync($"{key:000}", new byte[5000]);
            }

            await cluster.DecideAsync(1, Goal.OfSplit(target: 0, "300"u8.ToArray()));
            await cluster.WaitForAsync("(first) .. 300", "300 .. (last)");
            await cluster.DecideAsync(1, Goal.OfMerge(2));
            var first = await cluster.Placement.ReadAsync(state => state.LastDecision);
            await cluster.WaitAsync(state => state.Regions[1].Report?.Keys?.ToString() != "(first) .. 300");

            await cluster.DecideAsync(2, Goal.OfMerge(1));

            await cluster.WaitForAsync("(first) .. (last)");
            var failure = await cluster.Placement.ReadAsync(
                state => state.Decisions.Single(decision => decision.Number == first).Failure);
            Assert.StartsWith($"decision {first + 1} ", failure, StringComparison.Ordinal);
        }));

    /// <summary>O16. The first reports fail after 5 s, while the placement group has no leader.</summary>
    [Fact]
    public Task Stores_report_again_after_a_report_has_failed() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            Array.ForEach<(ulong, ulong)>([(1, 2), (1, 3), (2, 3)], link => Cut(world, link.Item1, link.Item2));
            await Assert.ThrowsAsync<RaftException>(
                () => cluster.Placement.ProposeAsync(new DrainStore(1, false)).AsTask());

            world.Heal();

            await cluster.WaitAsync(state => state.Stores.Count == 3 && StoresOf(state) is [1, 2, 3]);
        }));

    [Fact]
    public Task Region_leaves_a_removed_store_that_leads_it() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 4, async cluster =>
        {
            await cluster.WaitAsync(state => state.Stores.Count == 4 && StoresOf(state) is { Length: 3 });
            var leader = await cluster.Placement.ReadAsync(state => state.Regions[1].Report!.Leader);
            cluster.Endpoint = (leader % 4) + 1;

            await cluster.RemoveAsync(leader);

            await cluster.WaitAsync(state => StoresOf(state) is { Length: 3 } stores && !stores.Contains(leader));
        }));

    [Fact]
    public Task A_learner_of_the_cluster_loses_its_votes_so_that_writes_do_not_need_it() => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 2, async cluster =>
        {
            var keys = cluster[1].KeyValues();
            await keys.PutAsync("a", "1");

            await cluster.ChangeAsync(
                MembershipChange.AddLearner(new StoreId(2)), _ =>
                    !cluster.Placement.Raft.Status.Configuration.Learners.IsEmpty);

            await cluster.WaitAsync(state => state.Regions.GetValueOrDefault(1UL)?.Report is { Voters: [1] });
            cluster.Kill(2);
            await keys.PutAsync("a", "2");
        }));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_rescue_copies_keys_from_the_last_replica(bool hasNeighbor) => simulator.RunAsync(
        world => KeyValueCluster.Run(world, stores: 5, async cluster =>
        {
            // The keys need several commands.
            var (store, keys) = (cluster[1].KeyValues(), (string[])["a", "b", "c", "x"]);
            await cluster.Placement.ProposeAsync(new PauseDecisions(DateTimeOffset.MaxValue));
            await cluster.WaitAsync(state => state.Stores.Count == 5 && StoresOf(state) is { Length: 3 });
            await Task.WhenAll(keys.Select(key => store.PutAsync(key, new byte[6000]).AsTask()));
            string[] ranges = hasNeighbor ? ["(first) .. m", "m .. (last)"] : ["(first) .. (last)"];
            if (hasNeighbor)
            {
                await cluster.DecideAsync(1, Goal.OfSplit(target: 0, "m"u8.ToArray()));
                await cluster.WaitForAsync(ranges);
                await cluster.DecideAsync(2, Goal.OfMembers([1, 2, 3], []));
            }

            await cluster.DecideAsync(1, Goal.OfMembers([3, 4, 5], []));
            await cluster.WaitForAsync(ranges);
            var revision = (await cluster[3].KeyValues().GetAsync("c"))?.Revision;
            cluster.Kill(4);
            cluster.Kill(5);

            // The members could return, so their regions are not lost.
            await cluster.WaitAsync(state => state.Stores[4].IsDown && state.Stores[5].IsDown);
            Assert.Contains("Start each member, or remove it", await RescueAsync(cluster), StringComparison.Ordinal);
            await cluster.RemoveAsync(4);
            await cluster.RemoveAsync(5);
            await cluster.WaitAsync(
                state => state.Warnings.Any(one => one.Contains("rescue", StringComparison.Ordinal)));
            Assert.Null(await RescueAsync(cluster));

            // The client from before finds the new owner, and the old replica is deleted.
            foreach (var key in keys)
            {
                Assert.Equal(6000, (await store.GetAsync(key))?.Value.Length);
            }

            Assert.Equal(revision, (await store.GetAsync("c"))?.Revision);
            Assert.True(await store.PutAsync("c", "new") > uint.MaxValue);
            await cluster.WaitAsync(state => state.Warnings.Length == 0 && !state.Regions.ContainsKey(1)
                && state.Regions.Values.All(region => region.Report is { Keys: null } or { Voters: [1, 2, 3] })
                && cluster[3].Host.ReplicaOf(_first) is null);
        }));

    /// <summary>The keys of an open move are unavailable, and only the leader of their region ends the move.</summary>
    [Theory]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public Task A_move_ends_although_its_leader_cannot_reach_the_other_leaders(ulong placementLeader, bool hasGoal) =>
        simulator.RunAsync(world => KeyValueCluster.Run(world, stores: 3, async cluster =>
        {
            cluster.Endpoint = 3;
            var (keys, target) = (cluster[3].KeyValues(), RegionNumber.ToGroup(2));
            await Task.WhenAll("abyz".Select(key => keys.PutAsync($"{key}", "0").AsTask()));
            await cluster.DecideAsync(1, Goal.OfSplit(target: 0, "m"u8.ToArray()));
            await cluster.WaitForAsync("(first) .. m", "m .. (last)");
            await cluster.LeadAsync(placementLeader, RegionNumber.Placement);
            await cluster.LeadAsync(2, target);
            await cluster.LeadAsync(3, _first);
            var region = new RegionClient(
                new LocalChannel(_first, cluster[3].Host), TimeSpan.FromMinutes(1), cluster[3].Time);
            var search = new ChunkSearch { IsAtEnd = true, FirstKey = "b"u8.ToArray() };
            var found = await region.ReadAsync(RegionFormat.FindChunk(search), ReadConsistency.Linearizable, default);
            var move = new OpenMove(target, found.Region.GetValueOrDefault().Version, found.Chunk.GetValueOrDefault());

            // The new leader of the source region must report itself to the placement group. It cannot reach the goal,
            // which the scheduler can also set by itself.
            Cut(world, 1, 2);
            await cluster.LeadAsync(1, _first);
            await (hasGoal ? cluster.DecideAsync(1, Goal.OfLeader(2)) : Task.CompletedTask);
            var prepared = await region.MoveAsync(RegionFormat.PrepareMove(move), default);

            Assert.Equal(RegionStatus.Done, prepared.Status);
            Assert.Equal(1, await keys.AddAsync("b", 1));
        }));

    private static void Cut(World world, ulong one, ulong other)
    {
        world.Network.Block(new(one), new(other), isBlocked: true);
        world.Network.Block(new(other), new(one), isBlocked: true);
    }

    private static async Task<string?> RescueAsync(KeyValueCluster cluster)
    {
        var number = await cluster.Placement.ProposeAsync(new BeginRescue("test"));
        await cluster.WaitAsync(state => state.Rescue == 0);
        return await cluster.Placement.ReadAsync(state => state.Decisions.Single(one => one.Number == number).Failure);
    }

    // Returns null until each region has three voters and no goal.
    private static ulong[]? StoresOf(PlacementState state) =>
        state.Regions.Values.All(region => region is { Goal: null, Report.Voters.Length: 3 })
            ? [.. state.Regions.Values.SelectMany(region => region.Report?.Voters ?? []).Distinct().Order()]
            : null;
}
