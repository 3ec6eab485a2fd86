using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Routing;

namespace Sampan.Regions.Backups;

/// <summary>One attempt to freeze all keys at one point in time (I-100). One caller at a time.</summary>
/// <remarks>
/// Clocks only limit how long writes wait. The views show one point in time for these reasons:
/// <list type="number">
/// <item>A region freezes a view only without an open move, so it owns all keys of the view.</item>
/// <item>It reports its hold as intact only if it has executed no write and begun no move since.</item>
/// <item>The views cover all keys, and the first region resumes after the last one has frozen its view. In between,
/// each key has the value of its view, and the caller freezes its own state.</item>
/// <item>An intent counts if the view of its home has the commit. So the pages have no unfinished writes.</item>
/// </list>
/// </remarks>
internal sealed class FrozenRegions(IRegionDirectory directory, ulong id, TimeSpan requestTimeout, TimeProvider time)
{
    /// <summary>How many regions are asked at a time. Thousands of requests would delay clients by seconds.</summary>
    public const int RequestsMax = 256;

    private static readonly TimeSpan _moveDelay = TimeSpan.FromMilliseconds(5);

    private static readonly Comparer<KeyRange?> _byStart = Comparer<KeyRange?>.Create(
        static (one, other) => (one ?? default).Start.Span.SequenceCompareTo((other ?? default).Start.Span));

    // The regions that may have a hold or a view, with their latest reports.
    private readonly SortedDictionary<GroupId, RegionReport> _held = [];

    // The regions whose views may have rows of unfinished writes, and these rows.
    private readonly SortedSet<GroupId> _withRows = [];
    private readonly UnfinishedWrites _unfinished = new();

    /// <summary>Reads the other replicas of a region, if the usual one lacks the view; null if none has it.</summary>
    public Func<GroupId, byte[], CancellationToken, Task<RegionResult?>>? AskOthersAsync { get; init; }

    /// <summary>
    /// How often each region has failed to keep a hold; the attempts of a backup share these counts. The regions with
    /// the most failures are held last and resume first, so the number of idle regions does not extend their hold.
    /// </summary>
    /// <remarks>A set would not do, because another backup can make all regions fail once.</remarks>
    public Dictionary<GroupId, int> Failures { get; init; } = [];

    /// <summary>Lists the regions with keys, in the order of their keys.</summary>
    public KeyValuePair<GroupId, RegionReport>[] List() =>
        [.. _held.Where(pair => pair.Value.Range is not null).OrderBy(pair => pair.Value.Range, _byStart)];

    /// <summary>
    /// Freezes the regions, and calls a function while their writes wait. Returns false if that took too long, or
    /// another backup came first. Afterwards, the caller sends <see cref="BackupStep.Release"/> in any case.
    /// </summary>
    public async Task<bool> TryFreezeAsync(Func<Task> meanwhile, CancellationToken cancellation)
    {
        var routes = await directory.ReadRoutesAsync(wantsAll: true, ReadConsistency.Linearizable, cancellation)
            .ConfigureAwait(false);
        GroupId[] empty = [.. routes.Where(route => route.Range is null).Select(route => route.Region)];
        var all = routes.Select(route => route.Region).Except(empty)
            .DefaultIfEmpty(RegionNumber.ToGroup(RegionNumber.First)).ToArray();

        // No write waits for a region that hibernates or has no leader.
        await AskAllAsync(all, region => ReadAsync(region, RegionFormat.Describe(), cancellation))
            .ConfigureAwait(false);
        if (!await TryHoldAsync([.. all.OrderBy(Failures.GetValueOrDefault)], cancellation).ConfigureAwait(false))
        {
            return false;
        }

        for (var begun = time.GetTimestamp(); FindUnsettled(empty) is { } unsettled;)
        {
            await Task.Delay(_moveDelay, time, cancellation).ConfigureAwait(false);
            if (time.GetElapsedTime(begun).Ticks > RegionBackups.HoldTicks
                || !await TryHoldAsync(unsettled, cancellation).ConfigureAwait(false))
            {
                return false;
            }
        }

        await meanwhile().ConfigureAwait(false);
        GroupId[] held = [.. _held.Keys.OrderByDescending(Failures.GetValueOrDefault)];
        if (!AreIntact(held, await SendAsync(held, BackupStep.Resume, cancellation).ConfigureAwait(false)))
        {
            return false;
        }

        await ReadUnfinishedAsync(cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Passes the pages of a region's view to a receiver.</summary>
    public Task ReadAsync(GroupId region, Func<RegionResult, Task> receive, CancellationToken cancellation) =>
        ReadAsync(region, KeyRange.All, receive, cancellation);

    /// <summary>The same for those keys of the view that are in a range.</summary>
    public async Task ReadAsync(
        GroupId region, KeyRange wanted, Func<RegionResult, Task> receive, CancellationToken cancellation)
    {
        var rest = _held[region].Range is { } all && all.Overlaps(wanted) ? all.Within(wanted) : default(KeyRange?);
        while (rest is { } keys)
        {
            var query = RegionBackups.EncodeScan(id, keys);
            var page = await ReadViewAsync(region, query, cancellation).ConfigureAwait(false);
            await receive(_unfinished.Resolve(page, page.Next is { } end ? KeyRange.Between(keys.Start, end) : keys))
                .ConfigureAwait(false);
            rest = page.Next is { } next ? keys.Within(KeyRange.From(next)) : null;
        }
    }

    /// <summary>Renews or releases all views. A region that does not answer frees its view after some time.</summary>
    public async Task NotifyAsync(BackupStep step) =>
        await ((Task)SendAsync([.. _held.Keys], step, CancellationToken.None))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // A loop ends with its first failure, so thousands of unavailable regions cost the time of one.
    private static async Task<RegionResult[]> AskAllAsync(GroupId[] regions, Func<GroupId, Task<RegionResult>> ask)
    {
        var (results, last) = (new RegionResult[regions.Length], -1);
        await Task.WhenAll(regions.Take(RequestsMax).Select(_ => AskNextAsync())).ConfigureAwait(false);
        return results;

        async Task AskNextAsync()
        {
            while (Interlocked.Increment(ref last) is var position && position < regions.Length)
            {
                results[position] = await ask(regions[position]).ConfigureAwait(false);
            }
        }
    }

    private static async Task<RegionResult> ExplainAsync(GroupId region, ValueTask<RegionResult> request)
    {
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            throw new RaftException(
                failure.Code,
                RequestOutcome.NotApplied,
                $"region {RegionNumber.Of(region)} is unavailable: {failure.Message}",
                failure);
        }
    }

    private async Task ReadUnfinishedAsync(CancellationToken cancellation)
    {
        var regions = Array.FindAll(List(), region => _withRows.Contains(region.Key));
        foreach (var (region, _) in regions)
        {
            await _unfinished.ReadAsync(id, query => ReadViewAsync(region, query, cancellation)).ConfigureAwait(false);
        }

        foreach (var (region, report) in regions)
        {
            var revisions = _unfinished.FindCommitted(report.Range ?? default).Select(_unfinished.RevisionOf);
            _held[region] = report with { Revision = revisions.Append(report.Revision).Max() };
        }
    }

    private async Task<RegionResult> ReadViewAsync(GroupId region, byte[] query, CancellationToken cancellation)
    {
        var page = await ReadAsync(region, query, cancellation).ConfigureAwait(false);
        if (page.Status != RegionStatus.Done && AskOthersAsync is { } ask)
        {
            page = await ask(region, query, cancellation).ConfigureAwait(false) ?? page;
        }

        return page.Status == RegionStatus.Done ? page : throw new RaftException(
            RaftErrorCode.Unavailable,
            RequestOutcome.NotApplied,
            $"all copies of region {RegionNumber.Of(region)} have moved or restarted during the backup: retry it");
    }

    private async Task<bool> TryHoldAsync(GroupId[] regions, CancellationToken cancellation)
    {
        Array.ForEach(regions, region => _held.TryAdd(region, default));
        var results = await SendAsync(regions, BackupStep.Hold, cancellation).ConfigureAwait(false);
        foreach (var (region, result) in regions.Zip(results))
        {
            _held[region] = result.Region ?? default;
            _withRows.UnionWith(result.Found.Count > 0 ? [region] : []);
        }

        return AreIntact(regions, results);
    }

    // Also remembers the interrupted regions for the next attempt.
    private bool AreIntact(GroupId[] regions, RegionResult[] results)
    {
        GroupId[] interrupted = [.. regions.Where((_, position) => results[position].Status != RegionStatus.Done)];
        Array.ForEach(interrupted, region => Failures[region] = Failures.GetValueOrDefault(region) + 1);
        return interrupted.Length == 0;
    }

    // Returns the regions that must be asked again; null if the views cover all keys. Keys without a view have moved
    // to a neighbor, or to a region that was empty.
    private GroupId[]? FindUnsettled(GroupId[] empty)
    {
        GroupId[] moving =
            [.. _held.SelectMany(pair => pair.Value.Move is { } move ? [pair.Key, move.Target] : (GroupId[])[])];
        if (moving.Length > 0)
        {
            return [.. moving.Distinct()];
        }

        var (all, neighbors) = (List(), new List<GroupId>());
        for (var i = 0; i < all.Length; i++)
        {
            var range = RangeAt(i);
            var hasStart = i == 0 ? range.Start.IsEmpty : RangeAt(i - 1).IsFollowedBy(range);
            if (!hasStart || !(i == all.Length - 1 ? range.IsUnbounded : range.IsFollowedBy(RangeAt(i + 1))))
            {
                neighbors.Add(all[i].Key);
            }
        }

        return all.Length > 0 && neighbors.Count == 0
            ? null
            : [.. neighbors.Union(empty).Union(_held.Keys.Where(region => _held[region].Range is null))];

        KeyRange RangeAt(int position) => all[position].Value.Range ?? default;
    }

    private Task<RegionResult[]> SendAsync(GroupId[] regions, BackupStep step, CancellationToken cancellation) =>
        AskAllAsync(
            regions,
            region => ExplainAsync(region, Open(region).MoveAsync(RegionBackups.Encode(step, id), cancellation)));

    private Task<RegionResult> ReadAsync(GroupId region, byte[] query, CancellationToken cancellation) =>
        ExplainAsync(region, Open(region).ReadAsync(query, ReadConsistency.Linearizable, cancellation));

    private RegionClient Open(GroupId region) => new(directory.Open(region), requestTimeout, time);
}
