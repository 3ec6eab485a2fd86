using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>Finds what no decision can improve, so that administrators have to act.</summary>
internal static class PlacementWarnings
{
    // Longer than a restart takes.
    private static readonly TimeSpan _silence = TimeSpan.FromSeconds(5);

    // Only what follows these words can be a key. Stored warnings have them too.
    private const int MissingMax = 10;

    private const string RecoveryWaits = "the recovery waits. Repeat it with all survivors, or run `sampan region "
        + "rescue` to give up the data of which no member has a copy";

    private const string BeforeKey = "cannot be split";

    /// <summary>Returns a warning without its key, for a reader who has not logged in.</summary>
    internal static string WithoutKey(string warning)
    {
        if (IsOfRecovery(warning))
        {
            return RecoveryWaits;
        }

        return warning.IndexOf(BeforeKey, StringComparison.Ordinal) is >= 0 and var at
            ? warning[..(at + BeforeKey.Length)]
            : warning;
    }

    /// <summary>Returns the warning of a recovery that waits, given the names of the data without a copy.</summary>
    internal static string OfRecovery(IReadOnlyList<string> missing) =>
        $"{RecoveryWaits}: {string.Join("; ", missing.Take(MissingMax))}"
        + (missing.Count > MissingMax ? $"; and {missing.Count - MissingMax} more" : string.Empty);

    /// <summary>Whether a warning is that of <see cref="OfRecovery"/>.</summary>
    internal static bool IsOfRecovery(string warning) => warning.StartsWith(RecoveryWaits, StringComparison.Ordinal);

    /// <summary>Lists up to a number of warnings, as sentences: by region, and then the repairs that wait.</summary>
    public static IReadOnlyList<string> Find(ClusterOverview overview, int count = 100) =>
    [
        .. overview.Regions.Select(region => Of(overview, region.Report)).OfType<string>()
            .Concat(FindObstacles(overview))
            .Take(count),
    ];

    /// <summary>Lists the stores that have not answered for longer than a restart takes, by ID.</summary>
    public static ulong[] FindDown(ClusterOverview overview) =>
        [.. overview.Stores.Where(store => store.Silence >= _silence).Select(store => store.Id)];

    // One obstacle usually affects many regions.
    private static IEnumerable<string> FindObstacles(ClusterOverview overview) => MemberScheduler
        .FindObstacles(overview)
        .GroupBy(found => found.Obstacle, found => found.Region, StringComparer.Ordinal)
        .Select(same => $"region {RegionNumber.NameOf(same.Min())}"
            + (same.Count() > 1 ? $" (and {same.Count() - 1} more)" : string.Empty)
            + $" cannot be repaired: {same.Key}");

    private static string? Of(ClusterOverview overview, ReportedRegion? region)
    {
        if (region is null)
        {
            return null;
        }

        if (FindMissing(overview, region) is { } missing)
        {
            // An empty region that stays without a majority cannot leave a store that drains.
            var isLost = overview.State.IsLost(region);
            var consequence = region.IsQueue
                ? isLost ? "`sampan region rescue` continues it from its newest copy" : "its messages are unavailable"
                : MayHaveKeys(overview.State, region)
                ? isLost ? "`sampan region rescue` gives its keys to others" : "its keys are unavailable"
                : isLost ? "it has no keys, and `sampan region rescue` removes it" : null;
            if (consequence is not null)
            {
                return $"region {RegionNumber.NameOf(region.Region)} has no majority without "
                    + $"{overview.State.NamesOf(missing)}; {consequence}";
            }
        }

        if (overview.State.Regions.GetValueOrDefault(region.MoveTarget)?.Report is { } target
            && FindMissing(overview, target) is not null)
        {
            return $"some keys of region {region.Region} are unavailable: they move to region {target.Region}";
        }

        if (region.Keys is not { } keys || region.RequestsPerSecond <= overview.Options.SplitRequests
            || SplitScheduler.FindMedian(overview, region, keys) is not null || region.MedianKey is not { } median)
        {
            return null;
        }

        return $"region {region.Region} has more than {overview.Options.SplitRequests} requests/s and {BeforeKey}: "
            + (region.IsMedianKeyHot ? "half of them are for the key" : "keys stay together with")
            + $" {KeyText.Of(median)}";
    }

    // A region can get keys after its last report. Then another one moves them to it, or no longer reports them.
    private static bool MayHaveKeys(PlacementState state, ReportedRegion region)
    {
        if (region.Keys is not null)
        {
            return true;
        }

        var reports = state.Regions.Values.Select(other => other.Report).OfType<ReportedRegion>().ToArray();
        var ranges = reports.Select(other => other.Keys).OfType<KeyBounds>().ToArray();
        var starts = ranges.Select(range => Convert.ToHexString(range.Start)).ToHashSet(StringComparer.Ordinal);
        return reports.Any(other => other.MoveTarget == region.Region) || !starts.Contains(string.Empty)
            || ranges.Any(range => range.End is { } end && !starts.Contains(Convert.ToHexString(end)));
    }

    // Returns the voters that do not answer; null if the others are a majority.
    private static ulong[]? FindMissing(ClusterOverview overview, ReportedRegion region) =>
        region.Voters.Where(voter => !(overview.Find(voter)?.Silence < _silence)).ToArray() is var missing
        && missing.Length * 2 >= region.Voters.Length
            ? missing
            : null;
}
