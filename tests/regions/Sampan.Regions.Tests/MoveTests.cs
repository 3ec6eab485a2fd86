using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.State;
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
