using System.Text.Json.Nodes;
using Sampan.Composition;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Operations.Views;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.Regions;

namespace Sampan.Server.WebConsole;

/// <summary>Shows where the keys and the messages are, and what the cluster has decided about them.</summary>
internal sealed class RegionViews(StoreHost host, ClusterReadings cluster)
{
    private const int DecisionsMax = 10, KeysLengthMax = 130;

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(5);

    /// <summary>A page of regions, the members with their shares, and the latest decisions.</summary>
    public MemberView List => new("regions/list", ListAsync);

    private async Task<JsonObject> ListAsync(MemberRequest request)
    {
        if (request.User is { IsRoot: false })
        {
            throw new GrpcException(GrpcStatusCode.PermissionDenied, "Only users with the role root see the regions.");
        }

        // A query would create the key-value store.
        if (host.StatusOf(RegionNumber.Placement) is null)
        {
            return request.PageOf([], total: 0);
        }

        var reading = await cluster.ReadAsync().ConfigureAwait(false);
        var placement = LocalPlacement.Connect(host, _timeLimit);
        var regions = new List<KnownRegion>();
        while (await ReadAsync(new ListRegions(regions.LastOrDefault()?.Region ?? 0)).ConfigureAwait(false)
            is { Length: > 0 } next)
        {
            regions.AddRange(next);
        }

        var stores = await ReadAsync(new ListStores(WithRemoved: true)).ConfigureAwait(false);
        var text = new RegionText(stores);
        var used = RegionText.Sort(regions).Where(one => one.Report is { Keys: not null } or { IsQueue: true });
        var shown = request.PageOf(
            used,
            region => $"{RegionNumber.NameOf(region.Region)} {RegionText.KeysOf(region)} {text.DescribeChange(region)}",
            region => Describe(region, text, reading));
        ReportedRegion[] reports = [.. used.Select(region => region.Report).OfType<ReportedRegion>()];
        var decisions = await ReadAsync(new ListDecisions(Count: DecisionsMax)).ConfigureAwait(false);
        shown["bytes"] = reports.Sum(report => report.Bytes);
        shown["members"] = ViewFields.ListOf(stores.Where(store => !store.IsRemoved)
            .OrderBy(store => store.Name, StringComparer.Ordinal).Select(store => Describe(store, reports, reading)));
        shown["decisions"] = ViewFields.ListOf(decisions.Select(Describe));
        shown["pausedUntil"] = await ReadAsync(new ReadPause()).ConfigureAwait(false);
        shown["warnings"] = ViewFields.ListOf(await ReadAsync(new ListWarnings()).ConfigureAwait(false));
        return shown;

        // The copy of this member is enough, and answers also while the placement group has no leader.
        ValueTask<T> ReadAsync<T>(IQuery<PlacementState, T> query) =>
            placement.ReadAsync(query, ReadConsistency.Local, request.Cancellation);
    }

    // The last report of a region stays when its leader fails.
    private static JsonObject Describe(KnownRegion region, RegionText text, ClusterReading reading) => new()
    {
        ["name"] = RegionNumber.NameOf(region.Region),
        ["keys"] = PlainText.Line(RegionText.KeysOf(region), KeysLengthMax),
        ["bytes"] = region.Report?.Bytes,
        ["leader"] = region.Report?.Leader is { } leader && reading.Answers(leader) ? text.NameOf(leader) : null,
        ["voters"] = text.NamesOf(region.Report?.Voters ?? []),
        ["learners"] = text.NamesOf(region.Report?.Learners ?? []),
        ["rate"] = region.Report is { IsQueue: false } report ? report.RequestsPerSecond : null,
        ["change"] = text.DescribeChange(region),
    };

    private static JsonObject Describe(KnownStore store, ReportedRegion[] regions, ClusterReading reading) => new()
    {
        ["name"] = store.Name,
        ["isDraining"] = store.IsDraining,
        ["leads"] = reading.Answers(store.Report.Store)
            ? regions.Count(region => region.Leader == store.Report.Store)
            : null,
        ["has"] = regions.Count(region => region.Voters.Concat(region.Learners).Contains(store.Report.Store)),
    };

    private static JsonObject Describe(Decision decision) => new()
    {
        ["time"] = decision.Time,
        ["region"] = decision.Region == 0 ? "all" : RegionNumber.NameOf(decision.Region),
        ["text"] = decision.Text,
        ["reason"] = decision.Reason,
        ["failure"] = decision.Failure,
        ["seconds"] = (decision.EndTime - decision.Time)?.TotalSeconds,
    };
}
