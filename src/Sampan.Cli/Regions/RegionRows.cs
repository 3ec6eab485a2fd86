using System.Globalization;
using Sampan.Cli.Output;
using Sampan.Placement;
using Sampan.Placement.State;

namespace Sampan.Cli.Regions;

/// <summary>The tables of <c>sampan region</c>.</summary>
internal static class RegionRows
{
    private static readonly string[] _columns =
        ["region", "keys", "size", "leader", "voters", "learners", "requests/s", "state"];

    /// <summary>Writes the regions.</summary>
    public static void Write(PlacementAccess placement, TextWriter output) => Printing.WriteFitting(
        output,
        _columns,
        [.. RegionText.Sort(placement.Regions).Select(region => RowOf(region, placement))],
        ["learners", "requests/s"]);

    /// <summary>Writes decisions.</summary>
    public static void Write(IReadOnlyList<Decision> decisions, TextWriter output)
    {
        var table = Printing.Table("time (UTC)", "region", "decision", "reason", "outcome");
        foreach (var decision in decisions)
        {
            table.AddTexts(
                Time(decision.Time),
                decision.Region == 0 ? "all" : RegionNumber.NameOf(decision.Region),
                decision.Text,
                decision.Reason,
                decision.Failure ?? (decision.EndTime is { } end
                    ? $"done after {Seconds(end - decision.Time)}"
                    : "in progress"));
        }

        Printing.Console(output).Write(table);
    }

    /// <summary>Formats a time for people.</summary>
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>Formats a duration for people.</summary>
    public static string Seconds(TimeSpan time) =>
        time.TotalSeconds < 10 ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s")
        : Amounts.Age(time);

    /// <summary>Formats a number of regions.</summary>
    public static string Count(int regions) =>
        string.Create(CultureInfo.InvariantCulture, $"{regions} region{(regions == 1 ? string.Empty : "s")}");

    private static string[] RowOf(KnownRegion region, PlacementAccess placement) => region.Report is not { } report
        ?
        [
            RegionNumber.NameOf(region.Region), RegionText.KeysOf(region), "", "", "", "", "",
            placement.Text.DescribeChange(region),
        ]
        :
        [
            RegionNumber.NameOf(region.Region),
            RegionText.KeysOf(region),
            report.HasContents ? Amounts.Bytes(report.Bytes) : string.Empty,
            placement.NameOf(report.Leader),
            placement.NamesOf(report.Voters),
            placement.NamesOf(report.Learners),
            report.IsQueue ? string.Empty : Number((ulong)report.RequestsPerSecond),
            placement.Text.DescribeChange(region)
                + (region.Goal is { Kind: GoalKind.Split } goal ? ProgressOf(goal, report, placement) : string.Empty),
        ];

    // A split without a key ends when both regions have the same size.
    private static string ProgressOf(Goal goal, ReportedRegion source, PlacementAccess placement)
    {
        var moved = placement.Regions.FirstOrDefault(region => region.Region == goal.Target)?.Report?.Bytes ?? 0;
        return goal.Key is null && !goal.IsOneChunk && source.Bytes > 0
            ? $": {Amounts.Bytes(moved)} of {Amounts.Bytes((source.Bytes + moved) / 2)}"
            : string.Empty;
    }

    private static string Number(ulong number) => number.ToString(CultureInfo.InvariantCulture);
}
