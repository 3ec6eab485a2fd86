using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: a change in a large cluster visits only a few regions.</summary>
public sealed class LargeClusterTests
{
    private readonly TestPlacement _placement = new TestPlacement().Stores("", "", "");

    public LargeClusterTests()
    {
        for (var region = 1UL; region <= 5_000; region++)
        {
            _placement.Region(ReportOf(region, leader: 1));
        }
    }

    [Fact]
    public void A_window_has_the_loads_of_the_whole_cluster_after_each_decision()
    {
        var window = new RegionWindow(OverviewOf(_placement.State), first: 4_990);
        for (var step = 0; step < 20; step++)
        {
            var part = window.Complete(OverviewOf(PlacementCopy.OfPart(_placement.State, window.Regions)));
            Assert.Equal(RegionWindow.RegionsMax, part.State.Regions.Count);
            Assert.Equal(LoadsOf(OverviewOf(_placement.State)), LoadsOf(part));

            var decision = Assert.IsType<Decide>(BalanceScheduler.FindNext(part));
            var number = _placement.Apply(decision);
            Assert.Equal([decision.Region], PlacementCopy.OfPart(_placement.State, []).Regions.Keys);
            _placement.Region(ReportOf(decision.Region, decision.Goal.Leader));
            _placement.Apply(new EndGoal(decision.Region, number, null));
        }

        static (long, int)[] LoadsOf(ClusterOverview all) => [.. all.Stores.Select(store => (store.Bytes, store.Led))];
    }

    [Fact]
    public void Recent_routes_come_from_the_index_and_older_ones_from_all_regions()
    {
        var state = _placement.State;
        _placement.Region(ReportOf(7, leader: 2)).Region(ReportOf(7, leader: 3));

        Assert.Equal(7UL, Assert.Single(state.Index.ListRoutedAfter(state.RoutingVersion - 2)).Region);
        Assert.Equal(1_999, new ReadRoutes(state.RoutingVersion - 2_000).Read(state).Routes.Length);
    }

    private static ReportedRegion ReportOf(ulong region, ulong leader) => new()
    {
        Region = region,
        Term = leader,
        Version = 1,
        Keys = TestPlacement.Keys($"{region:D4}..{region + 1:D4}"),
        Leader = leader,
        Voters = [1, 2, 3],
        Learners = [],
    };

    private ClusterOverview OverviewOf(PlacementState state) =>
        new(state, new Dictionary<ulong, TimeSpan>(), _placement.Time, new PlacementOptions())
        {
            Usage = TestPlacement.ShortageAt(_placement.Time),
        };
}
