using System.Runtime.InteropServices;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;

namespace Sampan.Etcd.Runtime.Locks;

/// <summary>
/// Notifies calls that wait for the next change of a key on this store. A caller begins to wait, then reads the key, so
/// that it misses no change. Any thread.
/// </summary>
internal sealed class KeyWaits : IRevisionObserver
{
    private readonly TaskCreationOptions _options;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<ReadOnlyMemory<byte>, List<KeyWait>> _keys = new(new ByBytes());

    // Only observers of elections without a leader wait for a prefix, so a search of all is fast enough.
    private readonly Dictionary<ReadOnlyMemory<byte>, List<KeyWait>> _prefixes = new(new ByBytes());

    /// <summary>Creates an object whose callers continue on the thread pool.</summary>
    public KeyWaits()
        : this(TaskCreationOptions.RunContinuationsAsynchronously)
    {
    }

    /// <summary>
    /// Creates an object whose tasks have these options. The simulator has one thread, which also runs the callers.
    /// </summary>
    internal KeyWaits(TaskCreationOptions options) => _options = options;

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        List<KeyWait> all;
        lock (_gate)
        {
            all = [.. _keys.Values.Concat(_prefixes.Values).SelectMany(waits => waits)];
        }

        all.ForEach(wait => wait.End());
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        List<KeyWait>? found = null;
        lock (_gate)
        {
            if (_keys.Count == 0 && _prefixes.Count == 0)
            {
                return;
            }

            foreach (var change in changes.Span)
            {
                Find(change.Version.Key, ref found);
            }
        }

        found?.ForEach(wait => wait.End());
    }

    /// <summary>Begins to wait for a change of a key.</summary>
    internal KeyWait BeginKey(ReadOnlyMemory<byte> key) => Begin(_keys, key);

    /// <summary>Begins to wait for a change of any key with this prefix.</summary>
    internal KeyWait BeginPrefix(ReadOnlyMemory<byte> prefix) => Begin(_prefixes, prefix);

    private KeyWait Begin(Dictionary<ReadOnlyMemory<byte>, List<KeyWait>> all, ReadOnlyMemory<byte> key)
    {
        lock (_gate)
        {
            ref var waits = ref CollectionsMarshal.GetValueRefOrAddDefault(all, key, out _);
            waits ??= [];
            var wait = new KeyWait(ended => Remove(all, key, ended), _options);
            waits.Add(wait);
            return wait;
        }
    }

    private void Remove(Dictionary<ReadOnlyMemory<byte>, List<KeyWait>> all, ReadOnlyMemory<byte> key, KeyWait wait)
    {
        lock (_gate)
        {
            if (all.TryGetValue(key, out var waits) && waits.Remove(wait) && waits.Count == 0)
            {
                all.Remove(key);
            }
        }
    }

    // The caller holds the lock, and notifies what is found after it has released it.
    private void Find(ReadOnlyMemory<byte> key, ref List<KeyWait>? found)
    {
        if (_keys.TryGetValue(key, out var waits))
        {
            (found ??= []).AddRange(waits);
        }

        foreach (var (prefix, observers) in _prefixes)
        {
            if (key.Span.StartsWith(prefix.Span))
            {
                (found ??= []).AddRange(observers);
            }
        }
    }

    private sealed class ByBytes : IEqualityComparer<ReadOnlyMemory<byte>>
    {
        public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

        public int GetHashCode(ReadOnlyMemory<byte> obj)
        {
            var hash = default(HashCode);
            hash.AddBytes(obj.Span);
            return hash.ToHashCode();
        }
    }
}
