using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

namespace Sampan.Regions.Tests;

/// <summary>Real stores, sockets and databases.</summary>
[Trait("Level", "Slow")]
public sealed class ClusterTests
{
    private static readonly ulong _first = RegionNumber.ToGroup(RegionNumber.First).Value;

    [Fact]
    public async Task Writes_survive_the_loss_of_leaders_and_restarts()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        var leader = await cluster.LeaderAsync(_first);
        var other = cluster.Stores.First(store => store != leader);
        var store = cluster.Store(other).KeyValues();
        var adding = Enumerable.Range(0, 200).Select(_ => store.AddAsync("sum", 1).AsTask()).ToArray();
        cluster.Kill(leader);
        await Task.WhenAll(adding);
        Assert.Equal("200", (await store.GetAsync("sum"))?.Value.ToString());

        await cluster.StartAsync(leader);
        foreach (var one in cluster.Stores)
        {
            await cluster.StopAsync(one);
        }

        foreach (var one in cluster.Stores)
        {
            await cluster.StartAsync(one);
        }

        Assert.Equal("200", (await cluster.Store(leader).KeyValues().GetAsync("sum"))?.Value.ToString());

        // A local read needs no majority, also for the routes of a new client.
        await cluster.Store(other).KeyValues().GetAsync("sum");
        Array.ForEach([.. cluster.Stores.Where(one => one != other)], cluster.Kill);
        Assert.Equal("200", (await cluster.Store(other).KeyValues()
            .GetAsync("sum", ReadConsistency.Local))?.Value.ToString());
    }

    [Fact]
    public async Task Counts_in_transactions_are_exact_and_a_snapshot_outlasts_its_keys_and_its_leader()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        var leader = await cluster.LeaderAsync(_first);
        var store = cluster.Store(cluster.Stores.First(one => one != leader)).KeyValues();
        await store.WriteAsync([.. Enumerable.Range(0, 300).Select(number => KeyWrite.Put($"room/{number}", ""))]);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(caller => store.TransactAsync(
            async transaction =>
            {
                if (await transaction.CountAsync("room/") < 303)
                {
                    transaction.Put($"room/+{caller}", "");
                }
            },
            TimeSpan.FromMinutes(1))));

        var count = 0;
        await foreach (var unused in store.ScanBackAsync("room/", ReadConsistency.Snapshot))
        {
            if (++count == 1)
            {
                Assert.Equal(303, await store.DeletePrefixAsync("room/"));
                cluster.Kill(leader);
            }
        }

        Assert.Equal(303, count);
    }

    /// <summary>The database needs memory, threads and a library of 16 MB.</summary>
    [Fact]
    public async Task Store_without_keys_has_no_database()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups => groups.AddKeyValues());
        var folder = Path.Combine(cluster.Store(1).Options.DataPath, "regions");
        var store = cluster.Store(1).KeyValues();
        Assert.Null(await store.GetAsync("user/1"));
        Assert.False(Directory.Exists(folder));
        await store.PutAsync("user/1", "ada");
        Assert.True(Directory.Exists(folder));
    }
}
