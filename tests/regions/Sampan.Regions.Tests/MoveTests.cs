using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.State;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Moves;
using Sampan.Routing;
using static Sampan.Regions.Tests.Fixture.Decisions;

namespace Sampan.Regions.Tests;

/// <summary>Regions split and merge while clients write.</summary>
[Trait("Level", "Slow")]
public sealed class MoveTests
{
    private const int Writers = 8;

    [Fact]
    public async Task No_request_fails_while_regions_split_and_merge()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        using var ended = new CancellationTokenSource();
        var store = cluster.Store(1).KeyValues();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => store.PutAsync($"k{i:00}", "0").AsTask()));
        var writers = Enumerable.Range(0, Writers).Select(writer => CountAsync(
            cluster.Store((ulong)(1 + (writer % 3))).KeyValues(), writer, ended.Token)).ToArray();

        var placement = cluster.Group<PlacementState>(1);
        await DecideAsync(placement, 1, Goal.OfSplit(target: 0, "k50"u8.ToArray()));
        await WaitForAsync(placement, "(first) .. k50", "k50 .. (last)");
        await DecideAsync(placement, 1, Goal.OfSplit(target: 0, "k20"u8.ToArray()));
        await WaitForAsync(placement, "(first) .. k20", "k20 .. k50", "k50 .. (last)");
        await DecideAsync(placement, 2, Goal.OfMerge(target: 3));
        await WaitForAsync(placement, "(first) .. k20", "k20 .. (last)");

        await ended.CancelAsync();
        var sum = 0L;
        foreach (var writer in writers)
        {
            sum += await writer;
        }

        var found = new List<KeyValue>();
        await foreach (var one in store.ScanAsync("k"))
        {
            found.Add(one);
        }

        Assert.Equal(100, found.Count);
        Assert.Equal(sum, found.Sum(one => long.Parse(one.Value.ToString(), null)));
    }

    /// <summary>The keys of an open move are unavailable, and only the leader of their region ends the move.</summary>
    [Theory]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task A_move_ends_although_its_leader_cannot_reach_the_other_leaders(
        ulong placementLeader, bool hasGoal)
    {
        await using var cluster = await TestCluster.StartAsync(
            3, groups => groups.AddKeyValues(), options => options.RequestTimeout = TimeSpan.FromMinutes(2));
        var (keys, placement) = (cluster.Store(3).KeyValues(), cluster.Group<PlacementState>(3));
        await Task.WhenAll("abyz".Select(key => keys.PutAsync($"{key}", "0").AsTask()));
        await DecideAsync(placement, 1, Goal.OfSplit(target: 0, "m"u8.ToArray()));
        await WaitForAsync(placement, "(first) .. m", "m .. (last)");
        var (source, target) = (RegionNumber.ToGroup(1), RegionNumber.ToGroup(2));
        await LeadAsync(cluster.Store(placementLeader), RegionNumber.Placement);
        await LeadAsync(cluster.Store(2), target);
        await LeadAsync(cluster.Store(3), source);
        var region = new RegionClient(
            new LocalChannel(source, cluster.Store(3).Host), TimeSpan.FromMinutes(1), cluster.Store(3).Time);
        var search = new ChunkSearch { IsAtEnd = true, FirstKey = "b"u8.ToArray() };
        var found = await region.ReadAsync(
            RegionFormat.FindChunk(search), ReadConsistency.Linearizable, CancellationToken.None);
        var move = new OpenMove(target, found.Region.GetValueOrDefault().Version, found.Chunk.GetValueOrDefault());

        // The new leader of the source region must report itself to the placement group.
        cluster.Cut(1, 2);
        await LeadAsync(cluster.Store(1), source);
        if (hasGoal)
        {
            // Store 1 cannot reach this goal, which the scheduler can also set by itself.
            await DecideAsync(placement, 1, Goal.OfLeader(2));
        }

        var prepared = await region.MoveAsync(RegionFormat.PrepareMove(move), CancellationToken.None);

        Assert.Equal(RegionStatus.Done, prepared.Status);
        Assert.Equal(1, await keys.AddAsync("b", 1));
    }

    private static async Task LeadAsync(SampanStore store, GroupId id)
    {
        var group = new LocalChannel(id, store.Host).Group;
        while (!group.Status.IsLeader)
        {
            var failure = await Record.ExceptionAsync(
                () => group.TransferLeadershipAsync(group.Status.Replica, CancellationToken.None).AsTask());
            Assert.True(failure is null or RaftException, $"{failure}");
        }
    }

    // Returns how often it has counted. Each key must have this sum in the end.
    private static async Task<long> CountAsync(KeyValueStore store, int writer, CancellationToken ended)
    {
        var count = 0L;
        while (!ended.IsCancellationRequested)
        {
            await store.AddAsync($"k{(count * 7 + writer) % 100:00}", 1, CancellationToken.None);
            count++;
        }

        return count;
    }
}
