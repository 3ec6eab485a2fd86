using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Splits regions that are too large or have too many requests, and those that extend over the begin of a rule.
/// </summary>
internal static class SplitScheduler
{
    // Below this, a store refuses writes, and keeps the rest of its disk for deletions.
    private const int ReservedPercent = 5;

    /// <summary>
    /// Finds a split whose new region is not created, because its store is silent. No other store may create it, so the
    /// next decision takes another number.
    /// </summary>
    public static Decide? FindAbandoned(ClusterOverview overview)
    {
        foreach (var region in overview.Regions)
        {
            if (region is { Report: { } report, Goal: { Kind: GoalKind.Split } goal }
                && overview.State.Regions.TryGetValue(goal.Target, out var target) && target.Creator != 0
                && overview.IsRunning(report)
                && overview.Find(report.Leader) is { } leader && !overview.IsSilent(leader)
                && !IsPresent(overview, target))
            {
                return Decide.For(
                    report,
                    goal.AsDecision(0, 0),
                    $"{overview.State.NameOf(target.Creator)} did not create region {goal.Target}, and is silent",
                    FindSilent(overview));
            }
        }

        return null;
    }

    /// <summary>Finds the next split; null if there is none.</summary>
    public static Decide? FindNext(ClusterOverview overview)
    {
        (ReportedRegion Region, Goal Goal, string Reason, double Excess)? largest = null;
        foreach (var (_, region) in overview.FreeRegions)
        {
            if (region.Keys is { } keys && FindSplit(overview, region, keys) is { } split
                && !(split.Excess <= largest?.Excess) && MayMove(overview, region))
            {
                largest = (region, split.Goal, split.Reason, split.Excess);
            }
        }

        if (largest is not { } found)
        {
            return null;
        }

        var target = FindEmptyRegion(overview, found.Region);
        return target == 0 && overview.State.Regions.Count >= PlacementState.RegionsMax
            ? null
            : Decide.For(found.Region, found.Goal.AsDecision(0, target), found.Reason, FindSilent(overview));
    }

    /// <summary>
    /// Whether the stores of a region can move more keys now. The limit is the same wherever the leaders are. Each
    /// running store with a replica needs space for the keys, because a move writes them again, and their old space
    /// returns later.
    /// </summary>
    internal static bool MayMove(ClusterOverview overview, ReportedRegion region) =>
        overview.Find(region.Leader) is not null
        && region.Voters.Max(voter => overview.Find(voter)?.Moves)
            < overview.Options.ChangesPerStoreMax * region.Voters.Length
        && region.Voters.Concat(region.Learners).Select(overview.Find).All(store =>
            store is null || overview.IsSilent(store) || store.HasSpaceFor(region.Bytes, ReservedPercent));

    /// <summary>Returns the key that divides the load of a region; null if it cannot be divided.</summary>
    internal static byte[]? FindMedian(ClusterOverview overview, ReportedRegion region, KeyBounds keys) =>
        region.MedianKey is { } median && !region.IsMedianKeyHot
            ? KeyGroups.FindDivision(keys, median, overview.Rules.Find(region).KeepTogether)
            : null;

    private static ulong[] FindSilent(ClusterOverview overview) =>
        [.. overview.Stores.Where(overview.IsSilent).Select(store => store.Id)];

    private static bool IsPresent(ClusterOverview overview, KnownRegion region) =>
        overview.Find(region.Creator) is { } creator && !overview.IsSilent(creator)
        && string.Equals(creator.Store.Report.Incarnation, region.CreatorIncarnation, StringComparison.Ordinal);

    private static (Goal Goal, string Reason, double Excess)? FindSplit(
        ClusterOverview overview, ReportedRegion region, KeyBounds keys)
    {
        var options = overview.Options;
        if (overview.Rules.FindBoundary(keys) is { } boundary)
        {
            return (Goal.OfSplit(0, boundary), $"another rule begins at {KeyText.Of(boundary)}", double.MaxValue);
        }

        if (region.RequestsPerSecond > options.SplitRequests && FindMedian(overview, region, keys) is { } median)
        {
            return (
                Goal.OfSplit(0, median),
                $"it has {region.RequestsPerSecond} requests/s, more than {options.SplitRequests}",
                (double)region.RequestsPerSecond / options.SplitRequests);
        }

        // It keeps what it has, so it is split a bit earlier, and is not too large afterwards.
        var limit = region.GrowsAtEnd ? options.SplitBytes / 4 * 3 : options.SplitBytes;

        // A split writes more than the repair of a region, and is less urgent.
        limit *= overview.IsRepairing ? 2 : 1;
        return region.Bytes <= limit ? null : (
            region.GrowsAtEnd ? Goal.OfSplitAtEnd(0) : Goal.OfSplit(0),
            $"it has {(region.Bytes + (1 << 20) - 1) >> 20} MiB, more than {limit >> 20} MiB",
            (double)region.Bytes / limit);
    }

    // Prefers a region that has the same members already. 0 means that a new one is created.
    private static ulong FindEmptyRegion(ClusterOverview overview, ReportedRegion source)
    {
        var found = 0UL;
        foreach (var (_, region) in overview.FreeRegions)
        {
            if (region.Keys is null && overview.Find(region.Leader) is { } leader && !overview.IsSilent(leader))
            {
                if (region.HasMembers(source.Voters, source.Learners))
                {
                    return region.Region;
                }

                found = found == 0 ? region.Region : found;
            }
        }

        return found;
    }
}
