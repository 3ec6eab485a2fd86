using Sampan.Placement.Commands;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Gathers the leaders of keys on few stores. The requests of a client to all regions of one store share a call, the
/// messages to the followers, and a sync, so one leader needs much less CPU time than three.
/// </summary>
/// <remarks>A leader never moves to a store that leads fewer regions, so this comes to rest.</remarks>
internal static class GatherScheduler
{
    // An administrator who has chosen a leader must not find it on another store a second later.
    private static readonly TimeSpan _decisionRest = TimeSpan.FromMinutes(10);

    /// <summary>Finds the next decision among the stores that answer; null if no leader should move.</summary>
    public static Decide? FindNext(ClusterOverview overview, PlannedLoad[] stores)
    {
        if (overview.IsWindow)
        {
            // A window lacks the history of decisions, and gathering is never urgent.
            return null;
        }

        var ranked = stores.OrderByDescending(store => store.Led).ThenBy(store => store.Id).ToArray();
        var recent = overview.State.Decisions.Where(decision => overview.Time - decision.Time < _decisionRest)
            .Select(decision => decision.Region)
            .ToHashSet();
        for (var rank = 0; rank < ranked.Length; rank++)
        {
            var target = ranked[rank];
            if (target.Led == 0 || !HasRoom(overview, target))
            {
                continue;
            }

            var lower = ranked[(rank + 1)..].Select(store => store.Id).ToHashSet();
            foreach (var (_, region) in overview.FreeRegions)
            {
                if (region.HasContents && lower.Contains(region.Leader) && !recent.Contains(region.Region)
                    && overview.MayLead(region, target))
                {
                    var reason = $"{target.Store.Name} leads more regions, and has CPU time to spare";
                    return Decide.For(region, Goal.OfLeader(target.Id), reason);
                }
            }
        }

        return null;
    }

    // The measurements lag behind the decisions, so the store must have room for all work of the other leaders.
    private static bool HasRoom(ClusterOverview overview, PlannedLoad target)
    {
        var measured = overview.Usage.Stores;
        var others = new List<StoreUsage>();
        foreach (var other in overview.Stores.Where(store => store != target && store.Led > 0))
        {
            if (!measured.TryGetValue(other.Id, out var usage))
            {
                return false;
            }

            others.Add(usage);
        }

        return measured.TryGetValue(target.Id, out var own) && own.HasRoomFor(others);
    }
}
