namespace Sampan.Load;

/// <summary>The result of one run of a workload.</summary>
internal sealed record Measurement
{
    /// <summary>The name of the workload in the first column of the table.</summary>
    public required string Workload { get; init; }

    /// <summary>The system that was measured: Sampan, or a peer.</summary>
    public required string System { get; init; }

    /// <summary>Requests per second.</summary>
    public required double Rate { get; init; }

    /// <summary>The median latency in milliseconds.</summary>
    public required double P50 { get; init; }

    /// <summary>The 99th percentile of the latency in milliseconds.</summary>
    public required double P99 { get; init; }

    /// <summary>The CPU time of all members per request, in microseconds.</summary>
    public required double CpuMicroseconds { get; init; }

    /// <summary>The number of failed requests.</summary>
    public required long Failed { get; init; }
}
