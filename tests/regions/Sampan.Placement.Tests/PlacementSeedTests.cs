using System.Globalization;
using Sampan.Placement.Tests.Fixture;
using Xunit.Abstractions;

namespace Sampan.Placement.Tests;

/// <summary>
/// Purpose: under faults, no region is created twice (I-01), no decision costs a region a voter (I-90), and all goals
/// end (I-91).
/// </summary>
public sealed class PlacementSeedTests(ITestOutputHelper output)
{
    private static ulong Seeds => Setting("SAMPAN_SEEDS", 30);

    /// <summary><c>SAMPAN_SEEDS</c> sets the number of seeds.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public void Decisions_are_safe_and_end_under_faults()
    {
        var decisions = new List<string>();
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            output.WriteLine($"seed {seed}");
            var state = PlacementSimulation.Run(seed).State;
            decisions.AddRange(state.Decisions.Select(decision => $"{decision.Text}: {decision.Reason}"));
        }

        Assert.All(
            ["move half", "merge it", "has been silent", "is draining", "it was asked", "its rule wants"],
            kind => Assert.True(decisions.Exists(text => text.Contains(kind, StringComparison.Ordinal)), kind));
    }

    [Fact]
    public void Queue_regions_get_all_voters_and_balanced_leaders_after_faults()
    {
        for (var seed = 1UL; seed <= Seeds / 6; seed++)
        {
            output.WriteLine($"seed {seed}");
            var led = RunWithQueue(seed);
            Assert.True(led.Skip(1).Max() - led.Skip(1).Min() <= 2, $"leaders: {string.Join(' ', led)}");
        }
    }

    /// <summary><c>SAMPAN_SEED</c> sets the first seed, which is another number each night.</summary>
    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void New_seeds_keep_every_promise()
    {
        var first = Setting("SAMPAN_SEED", 1);
        for (var seed = first; seed < first + Setting("SAMPAN_SEEDS", 1_000); seed++)
        {
            var failure = Record.Exception(() => PlacementSimulation.Run(seed))
                ?? (seed % 6 == 0 ? Record.Exception(() => RunWithQueue(seed)) : null);
            Assert.True(
                failure is null,
                $"{failure}\nreplay: TEST_LEVEL=nightly SAMPAN_SEED={seed} SAMPAN_SEEDS=1 "
                + "dotnet test -c Release tests/regions "
                + $"--filter {nameof(New_seeds_keep_every_promise)}");
        }
    }

    private static ulong Setting(string name, ulong otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;

    // Returns how many queue regions each store leads.
    private static int[] RunWithQueue(ulong seed)
    {
        var cluster = PlacementSimulation.RunWithQueue(seed);

        // A region whose goals have failed repeatedly waits up to 64 minutes for the next one.
        cluster.Run(cluster.State.Regions.Values.Any(region => region.Failures > 4) ? 130 : 1);
        var regions = cluster.Regions.Where(region => region.IsQueue).ToArray();

        // The placement group replaces a region that seems lost, and keeps both if that region reports later.
        Assert.InRange(regions.Length - (4 * cluster.State.Stores.Count), 0, cluster.Unreported.Count);
        Assert.Equal(regions.Select(region => region.Region), QueueRegions.FindReady(cluster.State));
        Assert.All(regions, region => Assert.Equal(3, region.Members.Voters.Length));
        var led = cluster.State.Stores.Keys.Select(store => regions.Count(one => one.Leader == store)).ToArray();
        Assert.Equal(0, led[0]);

        // A store can lead only the regions of which it is a voter, and after some seeds it has few of them.
        Assert.All(regions, region => Assert.DoesNotContain(
            cluster.State.Regions[region.Region].Report?.Voters ?? [],
            voter => voter != 1 && led[region.Leader - 1] - led[voter - 1] > 2));
        return led;
    }
}
