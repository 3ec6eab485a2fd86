namespace Payments;

/// <summary>The result of one run. The CPU times are microseconds for one payment.</summary>
internal sealed record Measurement(
    string Workload, Variant Variant, double Rate, double ApplicationCpu, double PostgresCpu, double ClusterCpu)
{
    public const string Headings =
        """
        | Workload | System | Isolation | Per second | Application, µs | PostgreSQL, µs | Cluster, µs | Ratio |
        |---|---|---|--:|--:|--:|--:|--:|
        """;

    /// <summary>Returns a row with the medians for each workload and variant.</summary>
    public static IEnumerable<string> RowsOf(IReadOnlyList<Measurement> runs) =>
        from same in runs.GroupBy(run => (run.Workload, run.Variant))
        let variant = same.Key.Variant
        let rate = Median(same, run => run.Rate)
        let own = runs.Where(run => (run.Workload, run.Variant) == (same.Key.Workload, Variant.Sampan))
        let ratio = variant == Variant.Wolverine ? $"{Median(own, run => run.Rate) / rate:F2}" : string.Empty
        select $"| {same.Key.Workload} | {variant.System} | {variant.Isolation} | {rate:N0} "
            + $"| {Median(same, run => run.ApplicationCpu):N0} | {Median(same, run => run.PostgresCpu):N0} "
            + $"| {Median(same, run => run.ClusterCpu):N0} | {ratio} |";

    public override string ToString() =>
        $"{Workload}, {Variant.Name}: {Rate:N0} per second; µs of CPU time: application {ApplicationCpu:N0}, "
        + $"PostgreSQL {PostgresCpu:N0}, cluster {ClusterCpu:N0}";

    private static double Median(IEnumerable<Measurement> runs, Func<Measurement, double> figure)
    {
        double[] sorted = [.. runs.Select(figure).Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
