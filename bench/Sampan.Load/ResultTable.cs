using System.Globalization;
using System.Text;
using Sampan.Load.Regions;

namespace Sampan.Load;

/// <summary>Creates a Markdown table with the medians of all runs for Sampan and its peers.</summary>
internal static class ResultTable
{
    /// <summary>Creates the table. The ratio in the row of a peer is Sampan's rate divided by the peer's.</summary>
    public static string Of(IReadOnlyList<Measurement> runs)
    {
        var text = new StringBuilder(
            "| Workload | System | Per second | p50, ms | p99, ms | CPU, µs | Ratio |\n"
            + "|---|---|--:|--:|--:|--:|--:|\n");
        foreach (var workload in runs.GroupBy(run => run.Workload, StringComparer.Ordinal))
        {
            double? own = null;
            foreach (var system in workload.GroupBy(run => run.System, StringComparer.Ordinal)
                .OrderBy(system => system.Key is not "Sampan"))
            {
                var rate = Median(run => run.Rate);
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"| {workload.Key} | {system.Key} | {rate:N0} | {Median(run => run.P50):N1} "
                    + $"| {Median(run => run.P99):N1} | {Median(run => run.CpuMicroseconds):N1} | {own / rate:F1} |\n");
                own = system.Key is "Sampan" ? rate : own;

                double Median(Func<Measurement, double> figure) => RegionRun.Median(system.Select(figure));
            }
        }

        return text.Append(CultureInfo.InvariantCulture, $"\n{runs.Sum(run => run.Failed)} requests failed.")
            .ToString();
    }
}
