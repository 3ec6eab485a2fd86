using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>
/// Finds the regions that change, in a time that does not depend on the number of all regions. It is derived from the
/// state, on the thread that applies commands.
/// </summary>
internal sealed class RegionIndex(PlacementState state)
{
    private const int RoutesMax = 1024;

    // Invariant: it contains each region with a goal or a creator.
    private readonly SortedSet<ulong> _busy = [.. state.Regions.Keys];

    // The region that each of the latest routing versions has changed.
    private readonly Dictionary<ulong, ulong> _routes = [];

    /// <summary>The routing version of the latest change of a queue region that this index has seen.</summary>
    public ulong QueueVersion { get; private set; }

    /// <summary>A region has got a goal or a creator.</summary>
    public void AddBusy(KnownRegion region) => _busy.Add(region.Region);

    /// <summary>A region has got the next routing version.</summary>
    public void AddRoute(KnownRegion region)
    {
        _routes[region.RoutingVersion] = region.Region;
        _routes.Remove(region.RoutingVersion - Math.Min(region.RoutingVersion, RoutesMax));
        QueueVersion = RegionNumber.IsQueue(region.Region) ? region.RoutingVersion : QueueVersion;
    }

    /// <summary>Lists the regions with a goal or a creator, by number.</summary>
    public KnownRegion[] ListBusy()
    {
        _busy.RemoveWhere(number => state.Regions.GetValueOrDefault(number) is null or { Goal: null, Creator: 0 });
        return [.. _busy.Select(number => state.Regions[number])];
    }

    /// <summary>Lists at least the regions whose routes have changed after a version.</summary>
    public IEnumerable<KnownRegion> ListRoutedAfter(ulong since)
    {
        var changed = new SortedSet<ulong>();
        for (var version = since + 1; version <= state.RoutingVersion; version++)
        {
            if (!_routes.TryGetValue(version, out var region))
            {
                return state.Regions.Values;
            }

            changed.Add(region);
        }

        return changed.Select(state.Regions.GetValueOrDefault).OfType<KnownRegion>();
    }
}
