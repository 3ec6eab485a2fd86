using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>
/// One scan that shows a range at one point in time. A write freezes a view in each region, so the views show the
/// moment of its decision. One caller at a time.
/// </summary>
internal sealed class SnapshotScan(WriteCoordinator coordinator)
{
    private static readonly TimeSpan _renewalInterval = new(RangeViews.LifeTicks / 5);

    private readonly UInt128 _id = coordinator.NextId();

    // In the order of the scan. A view stays in its region, also if its keys move.
    private readonly List<(GroupId Region, KeyRange Keys)> _views = [];

    /// <summary>Freezes the views, returns their keys, and releases them.</summary>
    public async IAsyncEnumerable<FoundKey> ReadAsync(
        KeyScan scan, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await FreezeAsync(scan, cancellation).ConfigureAwait(false);
        try
        {
            var renewed = coordinator.Time.GetTimestamp();
            foreach (var (region, keys) in _views)
            {
                var part = (scan with { Range = keys })
                    .ReadAsync((rest, keysMax) => ReadPageAsync(region, rest, keysMax, cancellation));
                await foreach (var found in part.ConfigureAwait(false))
                {
                    if (coordinator.Time.GetElapsedTime(renewed) >= _renewalInterval)
                    {
                        renewed = coordinator.Time.GetTimestamp();
                        Notify(TransactionStepKind.RenewView);
                    }

                    yield return found;
                }
            }
        }
        finally
        {
            Notify(TransactionStepKind.ReleaseView);
        }
    }

    private async Task FreezeAsync(KeyScan scan, CancellationToken cancellation)
    {
        if (RangeDivision.Fit(scan.Range.Copy()) is not { } range)
        {
            return;
        }

        var ranges = new RangeDivision(coordinator.Router, [Freeze(range)], (_, piece) => Freeze(piece));
        RegionResult result;
        try
        {
            result = await coordinator.WriteAsync(ranges, cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.Unknown)
        {
            // A snapshot changes no key.
            throw new RaftException(failure.Code, RequestOutcome.NotApplied, failure.Message, failure);
        }

        _views.AddRange(KeyValueStore.RequireDone(result).Found
            .Select(view => (new GroupId(view.Revision), KeyScan.Of(view.Key, view.Value, scan.Kind).Range)));
        _views.Sort(static (one, other) => one.Keys.Start.Span.SequenceCompareTo(other.Keys.Start.Span));
        if (scan.IsBack)
        {
            _views.Reverse();
        }
    }

    private WriteOperation Freeze(in KeyRange range) => WriteOperation.FreezeRange(range, _id);

    private async ValueTask<RegionResult> ReadPageAsync(
        GroupId region, KeyScan rest, int keysMax, CancellationToken cancellation)
    {
        var query = RangeViews.EncodeScan(_id, rest.Range, rest.Kind, keysMax);
        var page = await coordinator.Router.ClientOf(region)
            .ReadAsync(query, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        return page.Status == RegionStatus.Done ? page : throw new RaftException(
            RaftErrorCode.Unavailable,
            RequestOutcome.NotApplied,
            $"Region {RegionNumber.Of(region)} no longer has the snapshot: a replica has restarted or moved, or the "
            + "caller has taken no key for four minutes. Begin the scan again.");
    }

    // If a step fails, the view expires, and a page that still needs it reports that.
    private void Notify(TransactionStepKind kind)
    {
        var step = new TransactionStep(kind, _id);
        foreach (var region in _views.Select(view => view.Region).Distinct())
        {
            _ = coordinator.FollowAsync(
                coordinator.Router.ClientOf(region).StepAsync(step.Encode(), step.Command, default).AsTask());
        }
    }
}
