using Sampan.KeyValues.Tests.RheaKv;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.State;
using Sampan.TestSupport;
using static Sampan.Regions.Tests.Fixture.Decisions;

namespace Sampan.Regions.Tests;

/// <summary>RheaKV's own test cases, and situations that its users reported, with real stores and databases.</summary>
[Trait("Level", "Slow")]
public sealed class RheaKvTests
{
    /// <summary>
    /// RheaKV lost a split that a store missed, and refused requests directly after a start, during a split, and with
    /// another leader. After a restart of all stores, sequences left out numbers.
    /// </summary>
    [Fact]
    public async Task Results_are_those_of_RheaKV_while_a_region_splits_and_a_store_is_away()
    {
        // A split waits for an absent store for 60 election timeouts, which is then as long as any wait of a test.
        await using var cluster = await TestCluster.StartAsync(
            3,
            groups => groups.AddKeyValues(),
            options => (options.ElectionTimeout, options.RequestTimeout) =
                (TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(2)));
        var stores = new[] { cluster.Store(1).KeyValues(), cluster.Store(2).KeyValues() };
        var placement = cluster.Group<PlacementState>(1);
        await DecideAsync(placement, 1, Goal.OfSplit(target: 0, "g"u8.ToArray()));
        cluster.Kill(3);
        var clients = stores.Select(store => new RheaKvClient(store)).ToArray();
        foreach (var (i, name) in RheaKvCases.Names.Index())
        {
            foreach (var (call, expected) in RheaKvCases.CallsOf(name))
            {
                Assert.Equal((name, expected), (name, await clients[i % 2].CallAsync(call)));
            }

            await stores[i % 2].DeletePrefixAsync("sampan-sequence/");
            await stores[i % 2].DeleteRangeAsync(string.Empty, string.Empty);
        }

        await cluster.StartAsync(3);
        await WaitForAsync(placement, "(first) .. g", "g .. (last)");
        await stores[0].PutAsync("a", "1");
        Assert.Equal(1, await stores[0].NextAsync("sequence", count: 10));
        await RestartAsync(cluster);
        foreach (var (i, store) in cluster.Stores.Select(store => cluster.Store(store).KeyValues()).Index())
        {
            Assert.Equal(11 + i, await store.NextAsync("sequence"));
            Assert.Equal("1", (await store.GetAsync("a"))?.Value.ToString());
            await Poll.UntilAsync(async () => await store.GetAsync("sequence", ReadConsistency.Local) is not null);
        }
    }

    private static async Task RestartAsync(TestCluster cluster)
    {
        foreach (var store in cluster.Stores)
        {
            await cluster.StopAsync(store);
        }

        foreach (var store in cluster.Stores)
        {
            await cluster.StartAsync(store);
        }
    }
}
