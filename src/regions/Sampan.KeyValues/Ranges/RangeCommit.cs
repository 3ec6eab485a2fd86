using Sampan.Regions.Protocol;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Commits one run of a transaction that has scanned ranges. One caller at a time.</summary>
internal sealed class RangeCommit(
    WriteCoordinator coordinator, IReadOnlyList<RangeCheck> checks, CancellationToken cancellation)
{
    /// <summary>Ends the wait for the write.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>The checks of the ranges, and then the other operations. The result refers to these.</summary>
    public WriteOperation[] Operations { get; private set; } = [];

    /// <summary>
    /// Executes a write if the ranges are unchanged. If they cannot be protected, it throws an
    /// <see cref="InvalidOperationException"/>, and nothing is written.
    /// </summary>
    public async Task<RegionResult> RunAsync(WriteOperation[] writes)
    {
        if (checks.Count + writes.Length > RegionLimits.OperationsMax)
        {
            throw Refuse("it has more than 1,024 reads, scans and writes");
        }

        Operations = [.. checks.Select(check => check.Check(check.Range)), .. writes];
        var ranges = new RangeDivision(coordinator.Router, Operations, (index, piece) => checks[index].Check(piece));
        var result = await coordinator.WriteAsync(ranges, cancellation).ConfigureAwait(false);
        if (result.Status == RegionStatus.TooLarge && Operations[result.Failed].ReadsRange)
        {
            throw Refuse("its ranges have more than 16 MiB in one region");
        }

        return result;
    }

    private InvalidOperationException Refuse(string reason) =>
        Limits.RefuseUnprotectedScan(checks[0].Range.Start.Span, reason);
}
