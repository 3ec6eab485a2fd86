using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Protocol;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>
/// One scan that shows a range at one point in time. A write freezes a view in each region, so the views show the
/// moment of its decision. One caller at a time.
/// </summary>
internal sealed class SnapshotScan(WriteCoordinator coordinator)
{
    // A get reads runs of sorted keys. Each run has one request at a time, and a member admits only so many.
    private const int RunKeys = 16, RunsAtOnce = 32;

    private static readonly TimeSpan _renewalInterval = new(ViewFormat.LifeTicks / 5);

    private readonly UInt128 _id = coordinator.NextId();

    // In the order of the keys. A view stays in its region, also if its keys move.
    private readonly List<(GroupId Region, KeyRange Keys)> _views = [];
    private long _renewedAt;

    /// <summary>Freezes the views, returns their keys, and releases them.</summary>
    /// <param name="scan">The keys.</param>
    /// <param name="beforePage">Gets the rest of a view before each page, and can refuse it.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    public async IAsyncEnumerable<FoundKey> ReadAsync(
        KeyScan scan, Action<KeyScan> beforePage, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await FreezeAsync([scan.Range], cancellation).ConfigureAwait(false);
        try
        {
            foreach (var (region, keys) in scan.IsBack ? Enumerable.Reverse(_views) : _views)
            {
                var part = (scan with { Range = keys }).ReadAsync((rest, keysMax) =>
                {
                    beforePage(rest);
                    return ReadPageAsync(region, rest, keysMax, cancellation);
                });
                await foreach (var found in part.ConfigureAwait(false))
                {
                    KeepViews();
                    yield return found;
                }
            }
        }
        finally
        {
            Notify(TransactionStepKind.ReleaseView);
        }
    }

    /// <summary>The same for only the first page of a range that can have keys.</summary>
    public async Task<(IReadOnlyList<FoundKey> Found, ReadOnlyMemory<byte>? Next)> ReadFirstPageAsync(
        KeyScan scan, int keysMax, CancellationToken cancellation)
    {
        await FreezeAsync([scan.Range], cancellation).ConfigureAwait(false);
        try
        {
            var (region, keys) = scan.IsBack ? _views[^1] : _views[0];
            var page = await ReadPageAsync(region, scan with { Range = keys }, keysMax, cancellation)
                .ConfigureAwait(false);
            if (page.Next is null && _views.Count > 1)
            {
                return (page.Found, scan.IsBack ? keys.Start : keys.End);
            }

            return (page.Found, page.Next);
        }
        finally
        {
            Notify(TransactionStepKind.ReleaseView);
        }
    }

    /// <summary>The same for single keys within some ranges. An absent key has the revision 0.</summary>
    public async Task<IReadOnlyList<FoundKey>> GetAsync(
        KeyRange[] ranges, IReadOnlyList<Bytes> keys, CancellationToken cancellation)
    {
        await FreezeAsync(ranges, cancellation).ConfigureAwait(false);
        try
        {
            var sorted = keys.Distinct().ToList();
            sorted.Sort(static (one, other) => one.Span.SequenceCompareTo(other.Span));
            var runs = sorted.GroupBy(IndexOfView).SelectMany(view => view.Chunk(RunKeys));
            var found = new Dictionary<Bytes, FoundKey>(sorted.Count);
            foreach (var part in runs.Chunk(RunsAtOnce))
            {
                KeepViews();
                var read = await Task.WhenAll(part.Select(run => GetAsync(run, cancellation))).ConfigureAwait(false);
                foreach (var one in read.SelectMany(run => run))
                {
                    found[new Bytes(one.Key)] = one;
                }
            }

            return [.. keys.Select(found.GetValueOrDefault)];
        }
        finally
        {
            Notify(TransactionStepKind.ReleaseView);
        }
    }

    private int IndexOfView(Bytes key) => _views.FindIndex(view => view.Keys.Contains(key.Span));

    // Returns those of some sorted keys of one view that exist. A page answers for all keys before its end, so one page
    // serves keys that are neighbors. The pages shrink if other keys lie between them.
    private async Task<List<FoundKey>> GetAsync(Bytes[] run, CancellationToken cancellation)
    {
        var region = _views[IndexOfView(run[0])].Region;
        var end = KeyRange.Of(run[^1].Span).End;
        var found = new List<FoundKey>();
        var keysMax = run.Length;
        for (var first = 0; first < run.Length;)
        {
            var rest = new KeyScan(KeyRange.Between(run[first].Memory, end), RegionQueryKind.Scan);
            var page = await ReadPageAsync(region, rest, keysMax, cancellation).ConfigureAwait(false);
            found.AddRange(page.Found.Where(one => run.Contains(new Bytes(one.Key))));
            var served = run.Skip(first)
                .Count(key => page.Next is not { } next || key.Span.SequenceCompareTo(next.Span) < 0);
            Invariant.Holds(served > 0);
            first += served;
            keysMax = served;
        }

        return found;
    }

    private void KeepViews()
    {
        if (coordinator.Time.GetElapsedTime(_renewedAt) >= _renewalInterval)
        {
            _renewedAt = coordinator.Time.GetTimestamp();
            Notify(TransactionStepKind.RenewView);
        }
    }

    private async Task FreezeAsync(KeyRange[] keys, CancellationToken cancellation)
    {
        var fitting = keys.Select(range => RangeDivision.Fit(range.Copy())).OfType<KeyRange>();
        WriteOperation[] freezes = [.. fitting.Select(range => Freeze(range))];
        if (freezes is [])
        {
            return;
        }

        var ranges = new RangeDivision(coordinator.Router, freezes, (_, piece) => Freeze(piece));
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

        _renewedAt = coordinator.Time.GetTimestamp();
        _views.AddRange(KeyValueStore.RequireDone(result).Found.Select(
            view => (new GroupId(view.Revision), KeyScan.Of(view.Key, view.Value, RegionQueryKind.Scan).Range)));
        _views.Sort(static (one, other) => one.Keys.Start.Span.SequenceCompareTo(other.Keys.Start.Span));
    }

    private WriteOperation Freeze(in KeyRange range) => WriteOperation.FreezeRange(range, _id);

    private async ValueTask<RegionResult> ReadPageAsync(
        GroupId region, KeyScan rest, int keysMax, CancellationToken cancellation)
    {
        var query = ViewFormat.EncodeScan(_id, rest.Range, rest.Kind, keysMax);
        var page = await coordinator.Router.ClientOf(region)
            .ReadAsync(query, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
        return page.Status == RegionStatus.Done ? page : throw new RaftException(
            RaftErrorCode.Unavailable,
            RequestOutcome.NotApplied,
            $"Region {RegionNumber.Of(region)} no longer has the snapshot: a replica has restarted or moved, the "
            + $"region has had more than {ViewFormat.SnapshotsMax} open snapshots, or the caller has taken no key for "
            + "four minutes. Begin the scan again. If it need not show one point in "
            + "time, use ReadConsistency.PageByPage, or --page-by-page in the CLI.");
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
