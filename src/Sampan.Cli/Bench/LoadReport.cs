using System.Globalization;

namespace Sampan.Cli.Bench;

/// <summary>The results of a load. Latencies are in milliseconds.</summary>
internal sealed record LoadReport
{
    /// <summary>The number of successful requests.</summary>
    public required long Succeeded { get; init; }

    /// <summary>The number of failed requests.</summary>
    public required long Failed { get; init; }

    /// <summary>The duration of the load.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>The latencies of successful requests.</summary>
    public required LatencyHistogram Latencies { get; init; }

    /// <summary>The most frequent error text; empty if there was no failure.</summary>
    public required string MostFrequentFailure { get; init; }

    /// <summary>Successful requests per second.</summary>
    public double Rate => Succeeded / Math.Max(Duration.TotalSeconds, 0.001);

    /// <summary>The number of failures and the most frequent reason, as a sentence.</summary>
    public string FailureSummary => $"{Failed} of {Succeeded + Failed} requests failed. Most frequent reason: "
        + $"{MostFrequentFailure}";

    /// <summary>Returns the results for people.</summary>
    public string ToText() => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        {Succeeded} requests in {Duration.TotalSeconds:F1} s: {Rate:F0} per second, {Failed} failed
        latency in ms: p50 {At(0.5):F2}, p90 {At(0.9):F2}, p99 {At(0.99):F2}, p99.9 {At(0.999):F2}, most {At(1):F2}
        """);

    /// <summary>
    /// Returns one line for programs: successful and failed requests, requests per second, p50, p99 and p99.9,
    /// separated by tabs.
    /// </summary>
    public string ToLine() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Succeeded}\t{Failed}\t{Rate:F1}\t{At(0.5):F3}\t{At(0.99):F3}\t{At(0.999):F3}");

    private double At(double part) => Latencies.Quantile(part);
}
