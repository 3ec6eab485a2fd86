using Sampan.Base;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>
/// Purpose: all schedulers together distribute load and data, and come to rest (I-90). The conditions are those of
/// CockroachDB's simulator of allocations.
/// </summary>
public sealed class AllocationTests
{
    private const long Gibibyte = 1L << 30;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Load_and_data_are_distributed_and_stay(ulong seed)
    {
        var prng = new Prng(seed);
        var cluster = Create(prng, regions: 70);

        cluster.Run(50);

        var imbalance = cluster.Imbalance();
        Assert.InRange(imbalance, 1, 1.15);
        var sizes = Enumerable.Range(1, 7).Select(store => cluster.BytesOf((ulong)store)).ToArray();
        Assert.InRange(sizes.Max() / sizes.Average(), 1, 1.15);
        var decisions = cluster.Decisions;
        cluster.Run(20);
        Assert.Equal(decisions, cluster.Decisions);
        Assert.InRange(cluster.Imbalance(), imbalance * 0.95, imbalance * 1.05);
    }

    [Fact]
    public void Leaders_follow_the_load_of_a_day_and_stay_in_between()
    {
        var cluster = new SimulatedCluster([.. Enumerable.Repeat(100 * Gibibyte, 3)]) { Capacity = 20_000 };
        for (var i = 0UL; i < 24; i++)
        {
            cluster.Add(100 << 20, requests: 200, [.. new[] { i, i + 1, i + 2 }.Select(store => (store % 3) + 1)]);
        }

        Assert.Equal([24], LeadersAt(requests: 200));
        Assert.Equal([24], LeadersAt(requests: 600));
        Assert.Equal([8, 8, 8], LeadersAt(requests: 700));
        Assert.Equal([8, 8, 8], LeadersAt(requests: 600));
        Assert.Equal([24], LeadersAt(requests: 200));

        int[] LeadersAt(long requests)
        {
            cluster.Regions.ToList().ForEach(region => region.Requests = requests);
            cluster.Run(30);
            var decisions = cluster.Decisions;
            cluster.Run(130);
            Assert.Equal(decisions, cluster.Decisions);
            return [.. cluster.Regions.CountBy(region => region.Leader).Select(store => store.Value)];
        }
    }

    [Fact]
    public void Data_is_distributed_and_stays_although_leaders_are_gathered()
    {
        var cluster = Create(new Prng(5), regions: 70);
        cluster.Capacity = 1_000_000;

        cluster.Run(80);

        var sizes = Enumerable.Range(1, 7).Select(store => cluster.BytesOf((ulong)store)).ToArray();
        Assert.InRange(sizes.Max() / sizes.Average(), 1, 1.15);
        var decisions = cluster.Decisions;
        cluster.Run(40);
        Assert.Equal(decisions, cluster.Decisions);
    }

    [Fact]
    public void Dead_and_draining_stores_end_without_replicas()
    {
        var cluster = Create(new Prng(4), regions: 40);
        cluster.Run(30);

        cluster.Stop(2);
        cluster.Drain(5);
        cluster.Run(55);
        Assert.Equal(0, cluster.CountReplicas(5));
        cluster.ChangePlacementLeader();
        cluster.Run(55);
        Assert.NotEqual(0, cluster.CountReplicas(2));
        cluster.Run(20);

        Assert.Equal(0, cluster.CountReplicas(2));
        Assert.All(cluster.Regions, region => Assert.Equal(3, region.Members.Voters.Length));
    }

    [Fact]
    public void Small_disk_never_fills_while_regions_grow_and_split()
    {
        var cluster = new SimulatedCluster(
            2 * Gibibyte, 20 * Gibibyte, 20 * Gibibyte, 20 * Gibibyte, 20 * Gibibyte, 20 * Gibibyte, 20 * Gibibyte);
        for (var i = 0; i < 10; i++)
        {
            cluster.Add(100 << 20, requests: 100, 1, 2, 3);
        }

        cluster.GrowthBytes = 4 << 20;
        cluster.Run(85);
        cluster.GrowthBytes = 0;
        cluster.Run(35);

        Assert.True(cluster.Regions.Count() > 50);
        // A growth by less than a tenth is not reported.
        Assert.True(cluster.Regions.Max(region => region.Bytes) < (128 << 20) / 10 * 11);
        Assert.InRange(cluster.BytesOf(1), 1, 2 * Gibibyte * 9 / 10);
        var decisions = cluster.Decisions;
        cluster.Run(20);
        Assert.Equal(decisions, cluster.Decisions);
    }

    // At first, three of seven stores have all regions, and one leads them.
    private static SimulatedCluster Create(Prng prng, int regions)
    {
        var cluster = new SimulatedCluster([.. Enumerable.Repeat(100 * Gibibyte, 7)]);
        for (var i = 0; i < regions; i++)
        {
            cluster.Add(prng.NextBetween(40, 120) << 20, requests: prng.NextBetween(10, 1000), 1, 2, 3);
        }

        return cluster;
    }
}
