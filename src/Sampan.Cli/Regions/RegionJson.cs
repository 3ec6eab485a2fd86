using System.Text.Json.Nodes;
using Sampan.Cli.KeyValues;
using Sampan.Placement;
using Sampan.Placement.Queries;
using Sampan.Placement.State;

namespace Sampan.Cli.Regions;

/// <summary>The output of <c>sampan region list</c> for scripts. Keys are written as in <c>sampan kv</c>.</summary>
internal static class RegionJson
{
    /// <summary>Writes one object, whose lists are empty if the cluster has no placement group.</summary>
    public static async Task WriteAsync(PlacementAccess? placement, TextWriter output, CancellationToken cancellation)
    {
        var members = placement?.Members ?? [];
        var all = new JsonObject
        {
            ["regions"] = new JsonArray([.. RegionText.Sort(placement?.Regions ?? []).Select(Describe)]),
            ["down"] = ListOf(members.Where(member => member.IsDown).Select(member => member.Name)),
            ["draining"] = ListOf(members.Where(member => member.IsDraining).Select(member => member.Name)),
            ["pausedUntil"] = placement is null
                ? null
                : await placement.ReadAsync(new ReadPause(), cancellation),
            ["warnings"] = ListOf(placement is null
                ? []
                : await placement.ReadAsync(new ListWarnings(), cancellation)),
        };
        await output.WriteLineAsync(all.ToString(), CancellationToken.None);

        JsonObject Describe(KnownRegion region) => new()
        {
            ["region"] = RegionNumber.NameOf(region.Region),
            ["start"] = region.Report?.Keys?.Start is { } start ? KeyLine.Of(start) : null,
            ["end"] = region.Report?.Keys?.Range is { IsUnbounded: false } range ? KeyLine.Of(range.End) : null,
            ["bytes"] = region.Report?.Bytes ?? 0,
            ["requestsPerSecond"] = region.Report?.RequestsPerSecond ?? 0,
            ["leader"] = region.Report is { } report ? NameOf(report.Leader) : null,
            ["voters"] = ListOf((region.Report?.Voters ?? []).Select(NameOf).Order(StringComparer.Ordinal)),
            ["learners"] = ListOf((region.Report?.Learners ?? []).Select(NameOf).Order(StringComparer.Ordinal)),
            ["change"] = region.Goal?.Kind.ToString().ToLowerInvariant(),
        };

        string? NameOf(ulong id) =>
            members.FirstOrDefault(one => one.Report.Store == id)?.Name ?? placement?.NameOf(id);
    }

    private static JsonArray ListOf(IEnumerable<string?> texts) => new([.. texts.Select(text => (JsonNode?)text)]);
}
