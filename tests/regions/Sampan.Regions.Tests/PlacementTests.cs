using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;

namespace Sampan.Regions.Tests;

/// <summary>Regions spread over more stores than each has replicas.</summary>
[Trait("Level", "Slow")]
public sealed class PlacementTests
{
    private const int Writes = 25;
    private const int KeysPerWrite = 100;

    [Fact]
    public async Task Full_regions_split_and_leave_a_draining_store()
    {
        await using var cluster = await TestCluster.StartAsync(
            5, groups => groups.AddKeyValues(options => options.Placement = new PlacementOptions
            {
                SplitBytes = 1 << 20, MergeBytes = 0,
            }));
        var store = cluster.Store(1).KeyValues();
        var value = new byte[1000];
        for (var write = 0; write < Writes; write++)
        {
            await store.WriteAsync(
                [.. Enumerable.Range(0, KeysPerWrite).Select(key => KeyWrite.Put($"{write:00}/{key:00}", value))]);
        }

        // Each region gets three copies, and all together are on all stores.
        var placement = cluster.Group<PlacementState>(1);
        await WaitAsync(placement, state => state.Regions.Count > 2 && StoresOf(state).Length == 5);
        await placement.ProposeAsync(new DrainStore(5, IsDraining: true));
        await WaitAsync(placement, state => StoresOf(state) is [1, 2, 3, 4]);
        foreach (var one in cluster.Stores)
        {
            var found = 0;
            await foreach (var _ in cluster.Store(one).KeyValues().ScanAsync(string.Empty, string.Empty))
            {
                found++;
            }

            Assert.Equal(Writes * KeysPerWrite, found);
        }
    }

    /// <summary>O16. The first reports fail after 5 s, while the placement group has no leader.</summary>
    [Fact]
    public async Task Stores_report_again_after_a_report_has_failed()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, groups => groups.AddKeyValues(), options => options.RequestTimeout = TimeSpan.FromSeconds(7));
        cluster.Isolate(1);
        cluster.Isolate(2);
        var placement = cluster.Group<PlacementState>(1);
        await Assert.ThrowsAsync<RaftException>(async () => await placement.ProposeAsync(new DrainStore(1, false)));

        cluster.Heal();

        await cluster.LeaderAsync(RegionNumber.Placement.Value);
        Exception? failure;
        do
        {
            // On a slow machine, store 1 may need more than the short time limit to connect again.
            failure = await Record.ExceptionAsync(
                () => WaitAsync(placement, state => state.Stores.Count == 3 && state.Regions.Count == 1));
        }
        while (failure is RaftException { Code: RaftErrorCode.TimedOut or RaftErrorCode.NoLeader });

        Assert.Null(failure);
    }

    [Fact]
    public async Task Region_leaves_a_removed_store_that_leads_it()
    {
        await using var cluster = await TestCluster.StartAsync(4, groups => groups.AddKeyValues());
        var placement = cluster.Group<PlacementState>(1);
        await WaitAsync(placement, state => state.Stores.Count == 4 && state.Regions.Count == 1);
        var leader = await cluster.LeaderAsync(RegionNumber.ToGroup(RegionNumber.First).Value);
        placement = cluster.Group<PlacementState>((leader % 4) + 1);
        await Fixture.Decisions.RemoveAsync(placement, leader);
        await WaitAsync(placement, state => !StoresOf(state).Contains(leader));
    }

    [Fact]
    public async Task A_learner_of_the_cluster_loses_its_votes_so_that_writes_do_not_need_it()
    {
        await using var cluster = await TestCluster.StartAsync(2, groups => groups.AddKeyValues());
        var (store, placement) = (cluster.Store(1).KeyValues(), cluster.Group<PlacementState>(1));
        await store.PutAsync("a", "1");
        var region = new GroupAccess.LocalChannel(RegionNumber.ToGroup(1), cluster.Store(1).Host).Group;
        while (placement.Raft.Status.Configuration.Learners.IsEmpty)
        {
            // The leader can change meanwhile.
            await Record.ExceptionAsync(async () => await placement.Raft.ChangeMembershipAsync(
                MembershipChange.AddLearner(new StoreId(2)), CancellationToken.None));
        }

        while (region.Status is var status && status is not { IsLeader: true, Configuration.Learners.Length: 1 })
        {
            await region.WaitForChangeAsync(status, CancellationToken.None);
        }

        cluster.Kill(2);
        await store.PutAsync("a", "2");
    }

    private static Task WaitAsync(Group<PlacementState> placement, Func<PlacementState, bool> isReached) =>
        Fixture.Decisions.WaitAsync(placement, state => isReached(state)
            && state.Regions.Values.All(region => region.Goal is null && region.Report?.Voters.Length == 3));

    private static ulong[] StoresOf(PlacementState state) =>
        [.. state.Regions.Values.SelectMany(region => region.Report?.Voters ?? []).Distinct().Order()];
}
