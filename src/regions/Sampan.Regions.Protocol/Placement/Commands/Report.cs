using Sampan.Placement.State;

namespace Sampan.Placement.Commands;

/// <summary>
/// What a store reports of itself, and of those regions that it leads and that changed. It sends one report after the
/// other.
/// </summary>
/// <remarks>The result is false if the store was removed from the cluster; then nothing changes.</remarks>
internal sealed class Report : ICommand<PlacementState, bool>
{
    /// <summary>The store.</summary>
    public required ReportedStore Store { get; init; }

    /// <summary>The changed regions.</summary>
    public required ReportedRegion[] Regions { get; init; }

    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        if (!state.Stores.TryGetValue(Store.Store, out var store)
            || !string.Equals(store.Report.Incarnation, Store.Incarnation, StringComparison.Ordinal))
        {
            // Also after the store lost its data: it is a new one.
            store = new KnownStore { Report = Store };
            state.Stores[Store.Store] = store;
            DropUncreated(state, store, context.Time);
        }
        else if (store.IsRemoved)
        {
            return false;
        }

        store.Report = Store;
        foreach (var region in Regions.Where(region => !state.LostRegions.Contains(region.Region)))
        {
            Accept(state, region);
        }

        return true;
    }

    // Only the earlier incarnation could create these queue regions. The placement leader adds others instead.
    private static void DropUncreated(PlacementState state, KnownStore store, DateTimeOffset time)
    {
        foreach (var region in QueueRegions.Of(state).Where(region => region.Creator == store.Report.Store).ToArray())
        {
            GoalChanges.End(state, region, $"{store.Name} lost its data before it created the region", time);
            state.Regions.Remove(region.Region);
        }
    }

    private static void Accept(PlacementState state, ReportedRegion report)
    {
        var region = report.IsQueue
            ? QueueRegions.Ensure(state, report.Region)
            : state.Regions.GetValueOrDefault(report.Region);
        if (region is null)
        {
            region = new KnownRegion { Region = report.Region };
            state.Regions.Add(report.Region, region);
            state.LastRegion = Math.Max(state.LastRegion, report.Region);
        }

        if (region.Rescuer != 0)
        {
            // The earlier reports describe the lost group, whatever their term is.
            if (report.Leader != region.Rescuer)
            {
                return;
            }

            (region.Rescuer, region.Report) = (0, null);
        }

        // A former leader can still report, and a new one can be without the latest entries for a moment. The
        // version decides first, because after a recovery a region can have an earlier term than before.
        if (region.Report is { } known && (report.Version, report.Term).CompareTo((known.Version, known.Term)) < 0)
        {
            return;
        }

        if (report.HasOtherPlace(region.Report))
        {
            region.RoutingVersion = ++state.RoutingVersion;
            state.Index.AddRoute(region);
        }

        region.Report = report;
        region.Creator = 0;
        region.CreatorIncarnation = null;
    }
}
