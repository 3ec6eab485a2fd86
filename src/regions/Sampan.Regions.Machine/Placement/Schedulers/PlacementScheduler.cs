using Sampan.Placement.Commands;

namespace Sampan.Placement.Schedulers;

/// <summary>Asks all schedulers in the order of their urgency.</summary>
internal static class PlacementScheduler
{
    /// <summary>
    /// Finds the next decision; null if there is none. The placement leader proposes it, and asks again with the new
    /// state.
    /// </summary>
    public static Decide? FindNext(ClusterOverview overview)
    {
        var repair = SplitScheduler.FindAbandoned(overview) ?? MemberScheduler.FindNext(overview);
        var next = repair is not null || overview.State.PausedUntil > overview.Time
            ? repair
            : SplitScheduler.FindNext(overview) ?? MergeScheduler.FindNext(overview)
                ?? BalanceScheduler.FindNext(overview);
        next?.LastKnown = overview.State.LastDecision;
        return next;
    }

    /// <summary>The same for both kinds of regions. The repairs of both come before all other decisions.</summary>
    /// <param name="keys">The overview of the regions of keys.</param>
    /// <param name="queue">The overview of the queue regions; null if the cluster has none.</param>
    internal static Decide? FindNext(ClusterOverview keys, ClusterOverview? queue)
    {
        if (queue is null)
        {
            return FindNext(keys);
        }

        var next = MemberScheduler.FindNext(queue) ?? FindNext(keys)
            ?? (queue.State.PausedUntil > queue.Time ? null : BalanceScheduler.FindNext(queue));
        next?.LastKnown = queue.State.LastDecision;
        return next;
    }
}
