using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement.Schedulers;

/// <summary>
/// Merges neighbors that are small together and were not split for a while, and those that divide keys which a later
/// rule keeps together.
/// </summary>
internal static class MergeScheduler
{
    /// <summary>Finds the next merge; null if there is none.</summary>
    public static Decide? FindNext(ClusterOverview overview)
    {
        var options = overview.Options;
        var regions = overview.FreeRegions.Where(region => region.Report.Keys is not null)
            .OrderBy(region => region.Report.Keys?.Start ?? [], new KeyOrder())
            .ToArray();
        foreach (var ((first, one), (second, other)) in regions.Zip(regions.Skip(1)))
        {
            var rule = overview.Rules.Find(one);
            if (one.Keys is not { } keys || other.Keys is not { } next || !keys.IsFollowedBy(next)
                || rule != overview.Rules.Find(other))
            {
                continue;
            }

            // Regions are also small because they were split for their load.
            var reason = !KeyGroups.MayBeginWith(next.Start, rule.KeepTogether)
                ? $"the keys before and after {KeyText.Of(next.Start)} stay together"
                : one.Bytes + other.Bytes < options.MergeBytes && IsOld(first) && IsOld(second)
                    && one.RequestsPerSecond + other.RequestsPerSecond < options.SplitRequests / 2
                ? $"both have {(one.Bytes + other.Bytes) >> 20} MiB, less than {options.MergeBytes >> 20} MiB"
                : null;
            var (source, target) = one.Bytes <= other.Bytes ? (one, other) : (other, one);
            var coming = target.Voters.Except(source.Voters).Concat(target.Learners.Except(source.Learners));
            if (reason is not null && SplitScheduler.MayMove(overview, source)
                && coming.All(store => overview.Find(store) is { } found && overview.CanTake(found, source)))
            {
                return Decide.For(source, Goal.OfMerge(target.Region), reason);
            }
        }

        return null;

        bool IsOld(KnownRegion region) => !(overview.Time - region.SplitTime < options.MergeDelay);
    }

    private sealed class KeyOrder : IComparer<byte[]>
    {
        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }
}
