using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Ranges;

/// <summary>Deletes the keys of a range, except sequences, with one write for each page.</summary>
internal sealed class RangeDeletion(KeyValueStore store, RegionRouter router, CancellationToken cancellation)
{
    /// <summary>Returns the number of deleted keys.</summary>
    public async Task<long> RunAsync(KeyRange range)
    {
        var deleted = 0L;
        foreach (var part in DeletedRanges.Of(range))
        {
            // An earlier write could create a key where the pages have none.
            await router.Unsettled.SettleAsync([Delete(part)], cancellation).ConfigureAwait(false);
            deleted += await DeletePagesAsync(part).ConfigureAwait(false);
        }

        return deleted;
    }

    private static WriteOperation Delete(KeyRange range) =>
        WriteOperation.DeleteRange(range.Start, range.IsUnbounded ? default : range.End);

    private async Task<long> DeletePagesAsync(KeyRange range)
    {
        var deleted = 0L;
        for (ReadOnlyMemory<byte>? next = range.Start; next is { } start;)
        {
            // A page belongs to one region, and so do its keys, unless they move meanwhile. It has fewer keys than a
            // write can delete, so a write reaches its limit only if other callers have added keys.
            var left = new KeyScan(range.Within(KeyRange.From(start)), RegionQueryKind.Scan);
            var page = await store
                .ReadPageAsync(left, RegionLimits.KeysMax - 1, ReadConsistency.Linearizable, cancellation)
                .ConfigureAwait(false);
            var numbers = page.Found.Where(found => SequenceRecords.IsNumber(found.Value));
            var sequences = await store.SequenceRecords
                .FindAsync(numbers.Select(found => new Bytes(found.Key)), cancellation).ConfigureAwait(false);
            if (DeletedRanges.Of(page.Found, sequences) is [_, ..] ranges)
            {
                var result = await router.WriteAsync([.. ranges.Select(Delete)], cancellation).ConfigureAwait(false);
                if (result.Status == RegionStatus.NotHere)
                {
                    continue;
                }

                var count = result.Found.Sum(found => found.Deleted);
                deleted += count;
                if (count == RegionLimits.KeysMax)
                {
                    // The last keys of the page may be left.
                    continue;
                }
            }

            next = page.Next;
        }

        return deleted;
    }
}
