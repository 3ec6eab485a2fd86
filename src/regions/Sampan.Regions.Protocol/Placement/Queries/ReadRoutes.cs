using Sampan.Placement.State;

namespace Sampan.Placement.Queries;

/// <summary>Reads what changed in the routing table since a version; 0 reads all of it.</summary>
/// <param name="Since">The <see cref="RoutingTable.Version"/> of the previous answer.</param>
internal sealed record ReadRoutes(ulong Since) : IQuery<PlacementState, RoutingTable>
{
    /// <summary>The most routes in an answer.</summary>
    public const int RoutesMax = 4096;

    /// <inheritdoc/>
    public RoutingTable Read(PlacementState state)
    {
        if (Since == state.RoutingVersion)
        {
            return new RoutingTable(Since, [], IsComplete: true);
        }

        // Each change has a version of its own, so the versions of regions are different. A higher version than that of
        // the state is from a cluster that was restored from a backup.
        var since = Since > state.RoutingVersion ? 0 : Since;
        var changed = state.Index.ListRoutedAfter(since).Where(region => region.Report is { IsQueue: false })
            .Where(region => region.RoutingVersion > since)
            .OrderBy(region => region.RoutingVersion)
            .ToArray();
        var isComplete = changed.Length <= RoutesMax;
        return new RoutingTable(
            isComplete ? state.RoutingVersion : changed[RoutesMax - 1].RoutingVersion,
            [.. changed.Take(RoutesMax).Select(region => region.Report).OfType<ReportedRegion>().Select(RouteOf)],
            isComplete);
    }

    private static Route RouteOf(ReportedRegion region) => new()
    {
        Region = region.Region,
        Version = region.Version,
        Keys = region.Keys,
        Leader = region.Leader,
        Voters = region.Voters,
        Learners = region.Learners,
    };
}
