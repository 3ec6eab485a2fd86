using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Reads several keys at one point in time, in the cheapest way that their number and size allow.</summary>
internal sealed class SnapshotGet(
    WriteCoordinator coordinator, IReadOnlyList<Bytes> keys, CancellationToken cancellation)
{
    /// <summary>Returns the keys in their order; null for each that is absent.</summary>
    public async Task<IReadOnlyList<KeyValue?>> ReadAsync()
    {
        var found = await TryReadAtOnceAsync().ConfigureAwait(false)
            ?? await ReadViewsAsync().ConfigureAwait(false);
        return [.. found.Select((one, position) => one.Revision > 0 ? KeyValue.Of(keys[position], one) : null)];
    }

    /// <summary>
    /// Returns a few ranges that contain all keys. They end where two neighbors have the least in common, so they stay
    /// within the prefixes for which a user has permissions.
    /// </summary>
    public static KeyRange[] Enclose(IEnumerable<Bytes> keys)
    {
        var sorted = keys.Distinct().ToList();
        sorted.Sort(static (one, other) => one.Span.SequenceCompareTo(other.Span));
        var ends = Enumerable.Range(1, sorted.Count - 1)
            .OrderBy(position => sorted[position].Span.CommonPrefixLength(sorted[position - 1].Span))
            .Take(ViewFormat.RangesOfGetMax - 1)
            .Append(sorted.Count)
            .Order()
            .ToList();
        return
        [
            .. ends.Prepend(0).Zip(ends, (first, end) =>
                KeyRange.Between(sorted[first].ToArray(), KeyRange.Of(sorted[end - 1].Span).End)),
        ];
    }

    private async Task<IReadOnlyList<FoundKey>> ReadViewsAsync()
    {
        var permit = await coordinator.Permits.BeginGetAsync().ConfigureAwait(false);
        try
        {
            cancellation.ThrowIfCancellationRequested();
            return await new SnapshotScan(coordinator).GetAsync(Enclose(keys), keys, cancellation)
                .ConfigureAwait(false);
        }
        finally
        {
            coordinator.Permits.End(permit, widens: false);
        }
    }

    // Returns null if the keys or their values are above the limits of one request.
    private async Task<IReadOnlyList<FoundKey>?> TryReadAtOnceAsync()
    {
        if (keys.Count > RegionLimits.OperationsMax || keys.Sum(static key => key.Length) > Limits.WriteBytesMax)
        {
            return null;
        }

        try
        {
            return await TryQueryAsync().ConfigureAwait(false) ?? await TryCheckAsync().ConfigureAwait(false);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.TooLarge)
        {
            // A member can have a lower limit for requests.
            return null;
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.Unknown)
        {
            // The checks change no key.
            throw new RaftException(failure.Code, RequestOutcome.NotApplied, failure.Message, failure);
        }
    }

    // One query sees one state of a region. Its answer ends early at an intent, or when the page is full.
    private async Task<IReadOnlyList<FoundKey>?> TryQueryAsync()
    {
        if (coordinator.Router.Divide(keys, static key => key.Memory).Count > 1)
        {
            return null;
        }

        var query = BatchFormat.Begin(isWrite: false, capacity: 256);
        foreach (var key in keys)
        {
            query.Bytes(key.Span);
        }

        var result = await coordinator.Router.SendAsync(
            keys[0].Memory,
            BatchFormat.End(query, isWrite: false, keys.Count),
            static (region, bytes, ended) => region.ReadAsync(bytes, ReadConsistency.Linearizable, ended),
            ReadConsistency.Linearizable,
            cancellation).ConfigureAwait(false);
        var servesAll = result is { Status: RegionStatus.Done, Region: null };
        return servesAll && result.Found.Count == keys.Count ? result.Found : null;
    }

    private async Task<IReadOnlyList<FoundKey>?> TryCheckAsync()
    {
        WriteOperation[] checks = [.. keys.Select(static key => WriteOperation.Check(key.Memory).ReturnPrevious())];
        var result = await coordinator.WriteAsync(checks, cancellation).ConfigureAwait(false);
        return result.Status == RegionStatus.TooLarge ? null : KeyValueStore.RequireDone(result).Found;
    }
}
