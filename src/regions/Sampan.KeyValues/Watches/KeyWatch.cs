using System.Runtime.CompilerServices;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Watches;

/// <summary>
/// A watch of a key or a prefix. Its caller repeats three steps: wait, read, and confirm. The steps are separate, so
/// that a server can drop a result that exceeds its budget, and read it again. One caller at a time.
/// </summary>
internal sealed class KeyWatch : IDisposable
{
    private readonly KeyValueStore _store;
    private readonly RegionRouter _router;
    private readonly CancellationTokenSource _ended;
    private readonly RangePolls _polls;
    private readonly bool _isOfKey;
    private readonly Queue<KeyRange> _scans = new();
    private readonly SortedSet<Bytes> _stale =
        new(Comparer<Bytes>.Create(static (one, other) => one.Span.SequenceCompareTo(other.Span)));

    // What the last read has covered, unless it was a range.
    private Bytes[] _read = [];
    private KeyVersion? _readVersion;
    private KeyVersion? _confirmedVersion;

    /// <summary>A watch that has not polled yet.</summary>
    public KeyWatch(KeyValueStore store, RegionRouter router, KeyRange keys, CancellationToken cancellation)
    {
        _store = store;
        _router = router;
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _polls = new RangePolls(router, keys, store.Time, _ended.Token);
        _isOfKey = keys.IsOneKey();
    }

    /// <summary>Checks a key or a prefix, and returns its range.</summary>
    public static KeyRange RangeOf(Bytes key, bool isPrefix)
    {
        if (isPrefix)
        {
            Limits.CheckPrefix(key);
            return KeyRange.Prefix(key.Memory);
        }

        Limits.CheckKey(key, nameof(key));
        return KeyRange.Of(key.Span);
    }

    /// <summary>Returns the results of a watch, for a caller that takes each of them.</summary>
    public static async IAsyncEnumerable<KeyChanges> RunAsync(
        KeyValueStore store, KeyRange keys, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var watch = store.OpenWatch(keys, cancellation);
        while (true)
        {
            await watch.WaitAsync().ConfigureAwait(false);
            if (await watch.ReadAsync().ConfigureAwait(false) is { } changes)
            {
                yield return changes;
            }

            watch.Confirm();
        }
    }

    /// <summary>Waits until there is something to read.</summary>
    public async Task WaitAsync()
    {
        _ended.Token.ThrowIfCancellationRequested();
        if (_scans.Count > 0 || _stale.Count > 0)
        {
            return;
        }

        foreach (var range in await _polls.NextAsync().ConfigureAwait(false))
        {
            if (range.IsOneKey() && range.Start.Length is > 0 and <= RegionLimits.KeyBytesMax)
            {
                _stale.Add(range.Start);
            }
            else
            {
                _scans.Enqueue(range);
            }
        }
    }

    /// <summary>
    /// Waits until keys are stale, and returns their ranges. It replaces the three steps, and reads nothing. A change
    /// that closely follows another one in the same region is reported up to 200 ms later.
    /// </summary>
    public async ValueTask<List<KeyRange>> NextRangesAsync() =>
        await _polls.NextAsync(isPaced: true).ConfigureAwait(false);

    /// <summary>Reads the next result, of up to one page. Returns null if a watched key is as it was.</summary>
    public async Task<KeyChanges?> ReadAsync()
    {
        if (_scans.TryPeek(out var range))
        {
            return new KeyChanges(range);
        }

        Bytes[] first = [.. _stale.Take(RegionLimits.KeysMax)];
        Bytes[] keys = [.. _router.Divide(first, static key => key.Memory)[0].Select(position => first[position])];
        var found = keys.Length > 1 ? await ReadPageAsync(keys).ConfigureAwait(false) : [];
        if (found.Count == 0)
        {
            // Only the read of a single key waits for an intent or a move.
            found.Add(await _store.ReadKeyAsync(keys[0], ReadConsistency.Linearizable, _ended.Token)
                .ConfigureAwait(false));
        }

        _read = keys[..found.Count];
        _readVersion = _isOfKey ? KeyVersion.Of(found[0]) : null;
        if (_isOfKey && _readVersion == _confirmedVersion)
        {
            return null;
        }

        return new KeyChanges([.. found.OfType<KeyValue>()], [.. _read.Where((_, i) => found[i] is null)]);
    }

    /// <summary>Notes that the caller has taken the result of the last read.</summary>
    public void Confirm()
    {
        if (!_scans.TryDequeue(out _))
        {
            _stale.ExceptWith(_read);
            _confirmedVersion = _readVersion;
        }
    }

    /// <summary>Ends the open polls.</summary>
    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }

    // Returns the first keys that the region answers for, which can be none.
    private async Task<List<KeyValue?>> ReadPageAsync(Bytes[] keys)
    {
        var query = BatchFormat.Begin(isWrite: false, capacity: 1024);
        foreach (var key in keys)
        {
            query.Bytes(key.Span);
        }

        var page = await _router.SendAsync(
            keys[0].Memory,
            BatchFormat.End(query, isWrite: false, keys.Length),
            static (region, bytes, ended) => region.ReadAsync(bytes, ReadConsistency.Linearizable, ended),
            ReadConsistency.Linearizable,
            _ended.Token).ConfigureAwait(false);
        var found = new List<KeyValue?>();
        while (found.Count < keys.Length && BatchFormat.ResultOfGet(page, found.Count, keys[found.Count].Span)
            is { Status: RegionStatus.Done, Found: [var one] })
        {
            found.Add(one.Revision > 0 ? KeyValue.Of(keys[found.Count], one) : null);
        }

        return found;
    }

    // A member must not keep the value for each watch. A new cluster at the same address can repeat a revision.
    private readonly record struct KeyVersion(ulong Revision, int ValueHash)
    {
        public static KeyVersion Of(KeyValue? found) => new(found?.Revision ?? 0, found?.Value.GetHashCode() ?? 0);
    }
}
