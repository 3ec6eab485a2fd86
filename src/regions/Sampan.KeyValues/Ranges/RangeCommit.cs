using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Commits one run of a transaction that has scanned ranges. One caller at a time.</summary>
internal sealed class RangeCommit(
    WriteCoordinator coordinator, UsageChecks usage, IReadOnlyList<RangeCheck> checks, CancellationToken cancellation)
{
    /// <summary>The checks of the ranges, and then the other operations. The result refers to these.</summary>
    public WriteOperation[] Operations { get; private set; } = [];

    /// <summary>
    /// Executes a write if the ranges are unchanged. If they cannot be protected, nothing is written: it then throws,
    /// or returns null if the defaults allow unprotected scans.
    /// </summary>
    public async Task<RegionResult?> TryRunAsync(WriteOperation[] writes)
    {
        if (checks.Count + writes.Length > RegionLimits.OperationsMax)
        {
            return GiveUp("it has more than 1,024 reads, scans and writes");
        }

        Operations = [.. checks.Select(check => check.Check(check.Range)), .. writes];
        var ranges = new RangeDivision(coordinator.Router, Operations, (index, piece) => checks[index].Check(piece));
        try
        {
            var result = await coordinator.WriteAsync(ranges, cancellation).ConfigureAwait(false);
            return result.Status == RegionStatus.TooLarge && Operations[result.Failed].ReadsRange
                ? GiveUp("its ranges have more than 16 MiB in one region")
                : result;
        }
        catch (RaftException refusal) when (WriteCoordinator.MayDoWithout(refusal, writes))
        {
            // A member of an earlier release denies a limited user each command that the member does not know.
            if (refusal.Code == RaftErrorCode.AccessDenied && await AcceptsRangesAsync().ConfigureAwait(false))
            {
                throw;
            }

            return GiveUp($"the cluster cannot check ranges yet: {refusal.Message.TrimEnd('.')}");
        }
    }

    // The user has just read this key, so only an earlier release refuses its check.
    private async Task<bool> AcceptsRangesAsync()
    {
        var check = checks[0].Check(KeyRange.Of(checks[0].Range.Start.Span));
        try
        {
            await coordinator.Router.WriteAsync([check], cancellation).ConfigureAwait(false);
            return true;
        }
        catch (RaftException failure)
        {
            return !WriteCoordinator.MayNeedUpgrade(failure);
        }
    }

    private RegionResult? GiveUp(string reason)
    {
        foreach (var check in checks)
        {
            usage.OnUnprotectedScan(check.Range.Start.Span, reason, check.IsOfStore);
        }

        return null;
    }
}
