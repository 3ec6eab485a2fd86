using Sampan.Cli.Output;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Server.Options;

namespace Sampan.Cli.Regions;

/// <summary>Says what a rescue would lose, according to the last reports of the regions. It changes nothing.</summary>
internal static class RescuePreview
{
    /// <summary>Returns a sentence for each region that a rescue may change.</summary>
    public static async Task<string[]> ReadAsync(
        SampanClient client, PlacementAccess placement, CancellationToken cancellation)
    {
        // No region answers while a recovery waits, and its warning names exactly what is missing.
        var warnings = await placement.ReadAsync(new ListWarnings(), cancellation);
        if (Array.Find(warnings, PlacementWarnings.IsOfRecovery) is { } waiting)
        {
            return [$"Warning: {waiting}."];
        }

        var members = ListMembers(placement);
        var regions = placement.Regions.Select(region => region.Report).OfType<ReportedRegion>()
            .Where(region => region.HasContents).ToArray();
        var answers = await Task.WhenAll(regions.Select(
            async region => HasMajority(region, members) && await AnswersAsync(client, region, cancellation)));

        // The placement group learns of a removal a moment later, while the questions above wait.
        await placement.ReadAsync(cancellation);
        members = ListMembers(placement);
        var lines = regions.Select((region, i) => answers[i] ? null : Describe(region)).ToArray();
        string[] totals = regions.Where((region, i) => lines[i] is not null && !region.IsQueue).Any()
            && regions.Count(region => !region.IsQueue) > 1
                ? ["If clients write across regions, some writes can be incomplete afterward, and totals can be wrong."]
                : [];
        string[] offsets = regions.Where((region, i) => lines[i] is not null && region.IsQueue).Any()
            ? [QueueSettings.SkipAdvice]
            : [];
        return [.. lines.OfType<string>(), .. totals, .. offsets];

        string Describe(ReportedRegion region)
        {
            var name = $"Region {RegionNumber.NameOf(region.Region)}";
            var contents = region.IsQueue ? "messages" : $"keys {region.Keys}";
            var all = $"all its {contents} ({Amounts.Bytes(region.Bytes)})";
            var left = region.Voters.Concat(region.Learners).Where(members.Contains).ToArray();
            if (left.Length == 0)
            {
                return $"{name} has no replica left. A rescue loses {all}.";
            }

            if (!HasMajority(region, members))
            {
                return $"{name} has replicas only on {placement.NamesOf(left)}. A rescue loses the writes that have "
                    + $"not arrived there, or {all} if no replica is usable.";
            }

            // A queue region is also lost if its voters are members, but have no checkpoint.
            return $"{name} does not answer. If no replica is usable, a rescue loses {all}. Its replicas are on "
                + $"{placement.NamesOf(left)}.";
        }
    }

    private static HashSet<ulong> ListMembers(PlacementAccess placement) =>
        [.. placement.Members.Select(member => member.Report.Store)];

    private static bool HasMajority(ReportedRegion region, HashSet<ulong> members) =>
        2 * region.Voters.Count(members.Contains) > region.Voters.Length;

    private static async Task<bool> AnswersAsync(
        SampanClient client, ReportedRegion region, CancellationToken cancellation)
    {
        try
        {
            await client.Group(RegionNumber.ToGroup(region.Region).Value)
                .ReadAsync(ReadOnlyMemory<byte>.Empty, cancellation);
            return true;
        }
        catch (RaftException failure)
        {
            // A region of keys knows no empty query.
            return !region.IsQueue && failure.Code == RaftErrorCode.ReadFailed;
        }
    }
}
