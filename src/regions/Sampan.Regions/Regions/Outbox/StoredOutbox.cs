using Sampan.Base;
using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Regions.Outbox;

/// <summary>The waiting messages, as their relay sees them. A failure is a <see cref="RaftException"/>.</summary>
internal sealed class StoredOutbox(StoreHost host, TimeSpan requestTimeout)
{
    // The operation that stores the partition of a row, with the share of a step.
    private const int OperationBytesMax = 128;

    // The relay needs four round trips for a page, however large it is.
    private const int PageBytes = 4 * RegionLimits.PageBytes;

    private readonly Lazy<KeyValueStore> _keys = new(() => new(
        new RegionDirectory(group => new RegionChannel(group, host), requestTimeout, host.Time)
        {
            NextRandom = host.NextRandom,
        },
        requestTimeout,
        host.Time));

    /// <summary>Reads the next rows from a key on. An empty key stands for the first row.</summary>
    public async Task<Page> ReadAsync(ReadOnlyMemory<byte> start, CancellationToken cancellation)
    {
        var keysMax = Math.Clamp(host.CommandBytesMax / OperationBytesMax, 1, RegionLimits.KeysMax);
        var page = new Page { Next = start };
        while (page.Next is { } rest && keysMax > 0 && page.SizeBytes < PageBytes)
        {
            var range = OutboxKeys.All.Within(KeyRange.From(rest));
            (var found, page.Next) = await _keys.Value
                .ReadPageAsync(range, keysMax, isBack: false, ReadConsistency.PageByPage, cancellation)
                .ConfigureAwait(false);
            foreach (var pair in found)
            {
                keysMax--;
                page.SizeBytes += pair.Value.Memory.Length;
                if (OutboxRow.TryDecode(pair.Key.Span, pair.Revision, pair.Value.Memory) is { } row)
                {
                    page.Rows.Add(row);
                }
                else
                {
                    page.HasWrongKey = true;
                }
            }
        }

        return page;
    }

    /// <summary>Counts the rows from a key on.</summary>
    public async Task<long> CountAsync(ReadOnlyMemory<byte> start, CancellationToken cancellation) => await _keys.Value
        .CountAsync(start, OutboxKeys.All.End, ReadConsistency.PageByPage, cancellation)
        .ConfigureAwait(false);

    /// <summary>Stores the partitions of rows. Returns false, and may store only some, if a row has changed.</summary>
    public async Task<bool> TryChooseAsync(List<OutboxRow> rows, CancellationToken cancellation)
    {
        // An append counts as its whole value toward the limit of a write.
        var (writes, bytes) = (new List<List<WriteOperation>>(), long.MaxValue);
        foreach (var row in rows)
        {
            if (bytes >= RegionLimits.BytesMax / 2)
            {
                writes.Add([]);
                bytes = 0;
            }

            writes[^1].Add(row.Choose(row.Partition.GetValueOrDefault()));
            bytes += row.SizeBytes;
        }

        var results = await Task.WhenAll(writes.Select(write => TryWriteAsync([.. write], cancellation)))
            .ConfigureAwait(false);
        return !results.Contains(false);
    }

    /// <summary>Deletes rows.</summary>
    public Task DeleteAsync(IEnumerable<OutboxRow> rows, CancellationToken cancellation) =>
        TryWriteAsync([.. rows.Select(row => WriteOperation.Delete(row.Key))], cancellation);

    private async Task<bool> TryWriteAsync(WriteOperation[] writes, CancellationToken cancellation) => writes is []
        || (await _keys.Value.ExecuteAsync(writes, isOfLock: false, cancellation).ConfigureAwait(false))
        .Succeeded;

    /// <summary>Some rows. Only rows that a relay has delivered can be missing between them.</summary>
    internal sealed class Page
    {
        /// <summary>The rows, in their order.</summary>
        public List<OutboxRow> Rows { get; } = [];

        /// <summary>Whether a key among them is no row.</summary>
        public bool HasWrongKey { get; set; }

        /// <summary>The size of all values.</summary>
        public long SizeBytes { get; set; }

        /// <summary>Where the rest begins; null if there is none.</summary>
        public ReadOnlyMemory<byte>? Next { get; set; }
    }
}
