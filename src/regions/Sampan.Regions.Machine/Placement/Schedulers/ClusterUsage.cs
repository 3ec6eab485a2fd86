using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// What the placement leader has measured of the machines, and whether the leaders of keys are spread because of it. It
/// is not replicated, and never changes.
/// </summary>
internal sealed record ClusterUsage
{
    // Spreading ends the shortage that it is for, so the shortage must be remembered. The CPU time of the spread
    // leaders does not show whether the caches of one store would hold all their keys.
    private static readonly TimeSpan _shortageMemory = TimeSpan.FromHours(1);

    /// <summary>Nothing is measured, so leaders stay where they are.</summary>
    public static ClusterUsage Unknown { get; } = new();

    /// <summary>The stores that have answered the last two measurements.</summary>
    public IReadOnlyDictionary<ulong, StoreUsage> Stores { get; private init; } = new Dictionary<ulong, StoreUsage>();

    /// <summary>Whether the leaders of keys are spread by their load. Otherwise they are gathered.</summary>
    public bool SpreadsLeaders => Shortage is not null;

    // When a store that leads several regions was short last, and the requests of the whole cluster at that time.
    private (DateTimeOffset Time, long Requests)? Shortage { get; init; }

    /// <summary>Returns the usage after another measurement.</summary>
    public ClusterUsage After(IReadOnlyDictionary<ulong, StoreUsage> stores, PlacementState state, DateTimeOffset time)
    {
        // A large cluster can be overloaded although each of its regions counts as idle.
        var regions = state.Regions.Values.Select(region => region.Report).OfType<ReportedRegion>()
            .Where(region => region.Keys is not null)
            .ToArray();
        var requests = regions.Sum(region => region.RequestsPerSecond);
        var leaders = regions.CountBy(region => region.Leader).Where(led => led.Value > 1).Select(led => led.Key);
        if (leaders.Any(leader => stores.TryGetValue(leader, out var usage) && usage.IsShortAmong(stores.Values)))
        {
            return new ClusterUsage { Stores = stores, Shortage = (time, requests) };
        }

        var mayReturn = Shortage is { } last && time - last.Time < _shortageMemory && requests * 2 >= last.Requests;
        return new ClusterUsage { Stores = stores, Shortage = mayReturn ? Shortage : null };
    }
}
