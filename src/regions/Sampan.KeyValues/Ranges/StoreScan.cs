using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Transactions;

namespace Sampan.Ranges;

/// <summary>Executes a scan through the store: in a transaction, as one page, as a snapshot, or page by page.</summary>
internal sealed class StoreScan(
    KeyValueStore store, WriteCoordinator coordinator, KeyScan scan, ReadConsistency consistency)
{
    /// <summary>The transaction that must protect the keys that the caller takes now.</summary>
    private KeyTransaction? Transaction =>
        consistency != ReadConsistency.Local && store.Running is { IsRunning: true } running ? running : null;

    /// <summary>Returns the keys. A caller that states how many it wants takes no more.</summary>
    public async IAsyncEnumerable<FoundKey> ReadAsync(
        int? wanted, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (scan.Range.IsEmpty)
        {
            yield break;
        }

        // The caller that enumerates decides about the transaction, and not the one that creates the scan.
        if (consistency == ReadConsistency.Linearizable && Transaction is null)
        {
            // A key that the caller has seen cannot be taken back, so the first page must be the whole answer.
            var keysMax = Math.Min(wanted ?? RegionLimits.KeysMax, RegionLimits.KeysMax);
            var page = await store.ReadPageAsync(scan, keysMax, consistency, cancellation).ConfigureAwait(false);
            var hasAll = page.Next is null || page.Found.Count == wanted;
            if (hasAll && !page.MayOmitWrite)
            {
                foreach (var found in page.Found)
                {
                    yield return found;
                }

                yield break;
            }
        }

        await foreach (var found in ReadPagesAsync(cancellation).ConfigureAwait(false))
        {
            yield return found;
        }
    }

    /// <summary>Reads only the first page of a range that is not empty, outside of any transaction.</summary>
    public async ValueTask<RegionResult> ReadPageAsync(int keysMax, CancellationToken cancellation)
    {
        var page = await store.ReadPageAsync(scan, keysMax, consistency, cancellation).ConfigureAwait(false);
        if (consistency != ReadConsistency.Linearizable || !page.MayOmitWrite)
        {
            return page;
        }

        var keys = scan.Range;
        if (page.Next is { } next)
        {
            keys = keys.Within(scan.IsBack ? KeyRange.From(next) : KeyRange.Between(default, next));
        }

        var frozen = await new SnapshotScan(coordinator)
            .ReadFirstPageAsync(scan with { Range = keys }, keysMax, cancellation).ConfigureAwait(false);
        return new RegionResult { Status = RegionStatus.Done, Found = frozen.Found, Next = frozen.Next ?? page.Next };
    }

    private IAsyncEnumerable<FoundKey> ReadPagesAsync(CancellationToken cancellation)
    {
        if (Transaction is { } transaction)
        {
            return transaction.ScanAsync(scan, isOfStore: true, cancellation);
        }

        return consistency switch
        {
            ReadConsistency.Snapshot => new SnapshotScan(coordinator).ReadAsync(scan, static _ => { }, cancellation),
            ReadConsistency.Linearizable =>
                new SnapshotScan(coordinator).ReadAsync(scan, RefuseLaterTransaction, cancellation),
            _ => scan.ReadAsync((rest, keysMax) =>
            {
                RefuseLaterTransaction(rest);
                return store.ReadPageAsync(rest, keysMax, consistency, cancellation);
            }),
        };
    }

    private void RefuseLaterTransaction(KeyScan rest)
    {
        if (Transaction is not null)
        {
            throw Limits.RefuseUnprotectedScan(rest.Range.Start.Span, "the scan began before it");
        }
    }
}
