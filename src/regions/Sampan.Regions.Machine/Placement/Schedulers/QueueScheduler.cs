using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>Adds queue regions until there are four for each store. They are never removed.</summary>
internal static class QueueScheduler
{
    /// <summary>The number of queue regions for each store.</summary>
    public const int RegionsPerStore = 4;

    /// <summary>Finds the regions to add; null if there are enough, or if it is too early to place them.</summary>
    /// <param name="overview">An overview of the queue regions, whose loads then include the new ones.</param>
    public static AddQueueRegions? FindNext(ClusterOverview overview)
    {
        var state = overview.State;
        var stores = overview.Stores.Where(store => store.Store.IsAvailable && !store.Store.IsLearner).ToArray();
        var present = QueueRegions.Of(state).Count(region => region.Report is not { } report || !state.IsLost(report));
        var missing = Math.Min(
            (stores.Length * RegionsPerStore) - present, PlacementState.RegionsMax - state.Regions.Count);
        var answering = stores.Where(overview.IsAnswering).ToArray();
        var creators = answering.Where(store => overview.AllowsLeaderOn(overview.Rules.Find([]), store.Id)
            && overview.Rules.Find([]).AllowsVoterIn(store.Store.Report.Zone)).ToArray();

        // Without the report of each store, the first ones would get all leaders.
        if (!state.HasQueue || missing <= 0 || creators.Length == 0
            || answering.Any(store => store.Store.Report.HasKafkaAddress is null))
        {
            return null;
        }

        var regions = new AddQueueRegions.Planned[missing];
        for (var i = 0; i < missing; i++)
        {
            regions[i] = Plan(overview, creators.OrderBy(store => store.Led).First());
        }

        return new AddQueueRegions(
            state.LastQueueRegion, regions, $"the message queue has {RegionsPerStore} regions for each member");
    }

    private static AddQueueRegions.Planned Plan(ClusterOverview overview, PlannedLoad creator)
    {
        var alone = new ReportedRegion
        {
            Region = RegionNumber.OfQueue(1),
            Term = 0,
            Version = 0,
            Leader = creator.Id,
            Voters = [creator.Id],
            Learners = [],
        };
        var members = new MemberPlan(overview, alone).Find()?.Goal ?? Goal.OfMembers(alone.Voters, []);
        overview.AddPlanned(creator.Id, members);
        return new AddQueueRegions.Planned(creator.Id, members);
    }
}
