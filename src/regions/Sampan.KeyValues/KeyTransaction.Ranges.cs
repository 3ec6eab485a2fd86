using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Ranges;
using Sampan.Regions.Protocol;

namespace Sampan;

public sealed partial class KeyTransaction
{
    // The regions compare the keys on the thread that applies their commands.
    private const int ScannedKeysMax = 10_000;

    /// <summary>Returns all keys that begin with these bytes, in their order.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes)"/>
    public IAsyncEnumerable<KeyValue> ScanAsync(Bytes prefix) => ScanAsync(prefix, KeyScan.EndOf(prefix));

    /// <summary>Returns the keys from one (inclusive) to another one (exclusive), in their order.</summary>
    /// <remarks>
    /// The result includes the writes that this transaction has made before the scan began. If another caller adds,
    /// changes or deletes a key in the part of the range that the function has consumed, the function runs again. A
    /// transaction can scan and count 10,000 different keys; beyond that, an <see cref="InvalidOperationException"/>
    /// is thrown.
    /// </remarks>
    /// <param name="from">The first key; empty for the first one of the store.</param>
    /// <param name="to">The key after the last one; empty for all that follow.</param>
    public IAsyncEnumerable<KeyValue> ScanAsync(Bytes from, Bytes to) =>
        ScanAsync(from, to, RegionQueryKind.Scan).Select(found => KeyValue.Of(found.Key, found));

    /// <summary>Returns all keys that begin with these bytes, the last one first.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes)"/>
    public IAsyncEnumerable<KeyValue> ScanBackAsync(Bytes prefix) => ScanBackAsync(prefix, KeyScan.EndOf(prefix));

    /// <summary>Returns the same keys as <see cref="ScanAsync(Bytes, Bytes)"/>, the last one first.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes)"/>
    public IAsyncEnumerable<KeyValue> ScanBackAsync(Bytes from, Bytes to) =>
        ScanAsync(from, to, RegionQueryKind.ScanBack).Select(found => KeyValue.Of(found.Key, found));

    /// <summary>Counts the keys that begin with these bytes.</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes)"/>
    public ValueTask<long> CountAsync(Bytes prefix) => CountAsync(prefix, KeyScan.EndOf(prefix));

    /// <summary>Counts the keys from one (inclusive) to another one (exclusive).</summary>
    /// <inheritdoc cref="ScanAsync(Bytes, Bytes)"/>
    public ValueTask<long> CountAsync(Bytes from, Bytes to) =>
        ScanAsync(from, to, RegionQueryKind.Count).LongCountAsync();

    /// <summary>Deletes the keys that begin with these bytes, and returns their number.</summary>
    /// <inheritdoc cref="DeleteRangeAsync"/>
    public ValueTask<long> DeletePrefixAsync(Bytes prefix) =>
        DeleteRangeAsync(Limits.CheckDeletedPrefix(prefix), KeyScan.EndOf(prefix));

    /// <summary>Deletes the keys from one (inclusive) to another one (exclusive), and returns their number.</summary>
    /// <remarks>
    /// This is a scan and one deletion for each key, which all count toward the 1,024 operations of the transaction.
    /// It keeps sequences.
    /// </remarks>
    public ValueTask<long> DeleteRangeAsync(Bytes from, Bytes to) => ReadAsync(async () =>
    {
        var scan = KeyScan.Of(from, to, RegionQueryKind.ScanKeys);
        var keys = await DeletedRanges.Of(scan.Range.Copy()).ToAsyncEnumerable()
            .SelectMany(part => ScanAsync(scan with { Range = part }, isOfStore: false))
            .ToListAsync().ConfigureAwait(false);
        var recorded = await _store.SequenceRecords
            .FindAsync(keys.Select(found => new Bytes(found.Key)), Cancellation).ConfigureAwait(false);
        var values = await GetAsync([.. recorded]).ConfigureAwait(false);
        var sequences = values.OfType<KeyValue>().Where(one => SequenceRecords.IsNumber(one.Value))
            .Select(one => one.Key).ToHashSet();
        keys.RemoveAll(found => sequences.Contains(found.Key));
        keys.ForEach(found => Delete(found.Key));
        return (long)keys.Count;
    });

    /// <summary>
    /// Executes a scan, and protects each key before the function gets it. A scan through the store continues without
    /// protection if it outlasts the function. A count returns one result for each key.
    /// </summary>
    internal async IAsyncEnumerable<FoundKey> ScanAsync(
        KeyScan scan, bool isOfStore, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (scan.Range.IsEmpty)
        {
            yield break;
        }

        var isCount = scan.Kind == RegionQueryKind.Count;
        scan = new KeyScan(scan.Range.Copy(), isCount ? RegionQueryKind.ScanKeys : scan.Kind);
        var changes = new OwnChanges(scan, FindChanges(scan.Range));
        var scanned = new ScannedRange(scan);
        Protect(scanned);
        var stored = scan.ReadAsync((rest, keysMax) => isOfStore
            ? _store.ReadPageAsync(rest, keysMax, ReadConsistency.Linearizable, cancellation)
            : ReadAsync(() => _store.ReadPageAsync(rest, keysMax, ReadConsistency.Linearizable, Cancellation)));
        await foreach (var (committed, ofKey) in changes.MergeAsync(stored).ConfigureAwait(false))
        {
            // Without a copy, the key would keep all values of its page in memory.
            var key = committed.Key.ToArray();
            if (committed.Revision > 0 && !TryCountKey(key))
            {
                throw Limits.RefuseUnprotectedScan(scan.Range.Start.Span, "it scans more than 10,000 keys");
            }

            scanned.Reach(key, committed.Revision);
            if ((ofKey is null ? committed : changes.Apply(committed, ofKey)) is { } found)
            {
                yield return isCount ? new FoundKey { Deleted = 1 } : found;
            }
        }

        scanned.Complete();
    }

    /// <summary>Returns the ranges on which the function depends, after it has ended.</summary>
    internal List<RangeCheck> ListRanges()
    {
        lock (_gate)
        {
            return RangeCheck.Join(_scans.Select(scan => scan.ToCheck()).OfType<RangeCheck>());
        }
    }

    private IAsyncEnumerable<FoundKey> ScanAsync(Bytes from, Bytes to, RegionQueryKind kind) =>
        ScanAsync(KeyScan.Of(from, to, kind), isOfStore: false);

    private bool TryCountKey(Bytes key)
    {
        lock (_gate)
        {
            if (_hasEnded)
            {
                return true;
            }

            _scannedKeys ??= [];
            if (_scannedKeys.Count >= ScannedKeysMax)
            {
                return _scannedKeys.Contains(key);
            }

            _scannedKeys.Add(key);
            return true;
        }
    }

    private void Protect(ScannedRange scan)
    {
        lock (_gate)
        {
            if (!_hasEnded)
            {
                _scans.Add(scan);
                _outer?.Protect(scan);
            }
        }
    }

    // Returns the changes that a scan shows, those of an outer transaction first. See ShowWrites.
    private List<WriteOperation> FindChanges(KeyRange range)
    {
        lock (_gate)
        {
            if (_hasEnded)
            {
                return [];
            }

            var changes = _outer?.FindChanges(range) ?? [];
            changes.AddRange(_writes.Where(key => range.Contains(key.Key.Span)).SelectMany(key => key.Value)
                .Select(one => one.Write).Where(write => write.IsChange));
            return changes;
        }
    }
}
