using System.Globalization;
using System.Text;

namespace Sampan.Load;

/// <summary>Creates a Markdown table with the medians of all runs for Sampan and a peer.</summary>
internal static class ResultTable
{
    /// <summary>Creates the table.</summary>
    public static string Of(IReadOnlyList<Measurement> runs, string peer)
    {
        var text = new StringBuilder();
        text.AppendLine($"| workload | Sampan ops/s | p50 ms | p99 ms | CPU us | {peer} ops/s | p50 ms | p99 ms | "
            + "CPU us | "
            + "throughput | CPU |");
        text.AppendLine("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
        foreach (var workload in runs.Select(run => run.Workload).Distinct(StringComparer.Ordinal))
        {
            var own = Cells(runs, workload, isPeer: false);
            var other = Cells(runs, workload, isPeer: true);
            text.Append(CultureInfo.InvariantCulture, $"| {workload} {Show(own)} {Show(other)} | ");
            text.AppendLine(own is null || other is null
                ? "- | - |"
                : string.Create(
                    CultureInfo.InvariantCulture, $"{own.Rate / other.Rate:F2}x | {own.Cpu / other.Cpu:F2}x |"));
        }

        var failed = runs.Sum(run => run.Failed);
        text.Append(CultureInfo.InvariantCulture, $"\n{failed} requests failed.");
        return text.ToString();
    }

    private static Medians? Cells(IReadOnlyList<Measurement> runs, string workload, bool isPeer)
    {
        var own = runs
            .Where(run => run.IsPeer == isPeer && string.Equals(run.Workload, workload, StringComparison.Ordinal))
            .ToArray();
        return own.Length == 0
            ? null
            : new Medians(
                Median(own, run => run.Rate),
                Median(own, run => run.P50),
                Median(own, run => run.P99),
                Median(own, run => run.CpuMicroseconds));
    }

    private static double Median(Measurement[] runs, Func<Measurement, double> figure)
    {
        var sorted = runs.Select(figure).Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    private static string Show(Medians? cells) => cells is null
        ? "| - | - | - | -"
        : string.Create(
            CultureInfo.InvariantCulture, $"| {cells.Rate:N0} | {cells.P50:F2} | {cells.P99:F1} | {cells.Cpu:F1}");

    private sealed record Medians(double Rate, double P50, double P99, double Cpu);
}
