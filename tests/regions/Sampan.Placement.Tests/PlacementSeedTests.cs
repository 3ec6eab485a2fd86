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
    private static ulong Seeds => Environment.GetEnvironmentVariable("SAMPAN_SEEDS") is { Length: > 0 } wanted
        ? ulong.Parse(wanted, CultureInfo.InvariantCulture)
        : 30;

    /// <summary><c>SAMPAN_SEEDS</c> sets the number of seeds.</summary>
    [Fact]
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
            var cluster = PlacementSimulation.RunWithQueue(seed);

            // A region whose goals have failed repeatedly waits up to 64 minutes for the next one.
            cluster.Run(cluster.State.Regions.Values.Any(region => region.Failures > 4) ? 130 : 1);
            var regions = cluster.Regions.Where(region => region.IsQueue).ToArray();
            Assert.Equal(4 * cluster.State.Stores.Count, regions.Length);
            Assert.Equal(regions.Select(region => region.Region), QueueRegions.FindReady(cluster.State));
            Assert.All(regions, region => Assert.Equal(3, region.Members.Voters.Length));
            var led = cluster.State.Stores.Keys.Select(store => regions.Count(one => one.Leader == store)).ToArray();
            Assert.True(led[0] == 0 && led[1..].Max() - led[1..].Min() <= 2, $"leaders: {string.Join(' ', led)}");
        }
    }
}
