using Sampan.Base;
using Sampan.Engine;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.State;

/// <summary>
/// The changes of commands that are not yet in the storage. Reads see them, so a command sees the effects of all
/// earlier ones, however they are batched (R42). The changes of a failed command are undone.
/// </summary>
internal sealed class PendingChanges
{
    // A store has many regions, so none keeps the memory of a large batch.
    private const int KeptBytes = 16 * 1024;
    private const int KeptChanges = 512;

    private readonly IRegionStorage _storage;
    private StorageBatch _batch = new();

    // All changes in their order. The value is null if the key is deleted.
    private readonly List<(byte[] Key, ReadOnlyMemory<byte>? Value)> _changes = [];

    // The new value of each key, from the first changes. Only reads fill it, because most batches have none.
    private readonly Dictionary<byte[], ReadOnlyMemory<byte>?> _index = new(new ByteEquality());
    private int _indexed;
    private int _begun;

    /// <summary>No changes of this storage.</summary>
    public PendingChanges(IRegionStorage storage) => _storage = storage;

    /// <summary>Gets the keys that <see cref="Write"/> changes, so it never gets a change that is undone.</summary>
    public ChangedKeys Written { get; } = new();

    /// <summary>The size of all changes since the last <see cref="Write"/>.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Whether a chunk is added or deleted, which reads do not see before <see cref="Write"/>.</summary>
    public bool HasUnseen => _batch.Count > 0;

    /// <summary>Begins a part that <see cref="Undo"/> can undo.</summary>
    public void Begin() => _begun = _changes.Count;

    /// <summary>Undoes everything since <see cref="Begin"/>.</summary>
    public void Undo() => Truncate(_begun);

    /// <summary>Finds the value of a key.</summary>
    public bool TryRead(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (!Index().TryGetValue(key, out var changed))
        {
            return _storage.TryRead(key, out value);
        }

        value = changed ?? default;
        return changed is not null;
    }

    /// <summary>Sets the value of a key. Its bytes must not change until <see cref="Write"/>.</summary>
    public void Put(byte[] key, ReadOnlyMemory<byte> value) => Change(key, value);

    /// <summary>Deletes a key.</summary>
    public void Delete(byte[] key) => Change(key, value: null);

    /// <summary>Returns the first keys of a range, optionally only those with certain values.</summary>
    public List<byte[]> Find(in KeyRange range, int keysMax, Func<ReadOnlyMemory<byte>, bool>? accepts = null)
    {
        var found = new SortedSet<byte[]>(new ByteOrder());
        foreach (var (key, value) in Index())
        {
            if (value is { } some && range.Contains(key) && accepts?.Invoke(some) != false)
            {
                found.Add(key);
            }
        }

        using var view = _storage.Freeze();
        using var cursor = view.Scan(range);
        for (var left = keysMax; left > 0 && cursor.Next();)
        {
            var key = cursor.Key.ToArray();
            if (!_index.ContainsKey(key) && accepts?.Invoke(cursor.Value) != false)
            {
                found.Add(key);
                left--;
            }
        }

        return [.. found.Take(keysMax)];
    }

    /// <summary>Returns the keys of a range with their values, in their order. Nothing may change meanwhile.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> Scan(KeyRange range)
    {
        var changed = new List<byte[]>();
        foreach (var key in Index().Keys)
        {
            if (range.Contains(key))
            {
                changed.Add(key);
            }
        }

        changed.Sort(new ByteOrder());
        using var view = _storage.Freeze();
        using var cursor = view.Scan(range);
        var hasStored = cursor.Next();
        foreach (var key in changed)
        {
            for (; hasStored && cursor.Key.Span.SequenceCompareTo(key) <= 0; hasStored = cursor.Next())
            {
                if (!cursor.Key.Span.SequenceEqual(key))
                {
                    yield return (cursor.Key, cursor.Value);
                }
            }

            if (_index[key] is { } value)
            {
                yield return (key, value);
            }
        }

        for (; hasStored; hasStored = cursor.Next())
        {
            yield return (cursor.Key, cursor.Value);
        }
    }

    /// <summary>
    /// Deletes a range by one change. Nothing may be pending before, and the caller writes before it reads again.
    /// </summary>
    public void DeleteRange(in KeyRange range)
    {
        Invariant.Holds(_changes.Count == 0);
        _batch.DeleteRange(range);
    }

    /// <summary>Adds the keys of a chunk, under the same conditions as <see cref="DeleteRange"/>.</summary>
    public void PutChunk(RegionKeys keys, IReadOnlyList<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> chunk)
    {
        Invariant.Holds(_changes.Count == 0);
        _batch.Reserve(chunk.Sum(one => RegionKeys.PrefixBytes + one.Key.Length + one.Value.Length) + KeptBytes);
        foreach (var (key, value) in chunk)
        {
            _batch.Put(keys.Key(key.Span), value.Span);
        }
    }

    /// <summary>Writes everything to the storage, as a whole.</summary>
    public void Write()
    {
        var sharedBytes = 0;
        foreach (var (key, value) in _changes)
        {
            Written.AddStored(key);
            if (value is { } some)
            {
                _batch.PutShared(key, some);
                sharedBytes += key.Length + some.Length;
            }
            else
            {
                _batch.Delete(key);
            }
        }

        _storage.Write(_batch);
        Truncate(0);
        SizeBytes = 0;
        if (_batch.SizeBytes - sharedBytes > KeptBytes || _changes.Capacity > KeptChanges)
        {
            _batch = new StorageBatch();
            _changes.Capacity = 0;
            _index.TrimExcess();
        }

        _batch.Clear();
    }

    private void Change(byte[] key, ReadOnlyMemory<byte>? value)
    {
        _changes.Add((key, value));
        SizeBytes += key.Length + (value?.Length ?? 0);
    }

    private Dictionary<byte[], ReadOnlyMemory<byte>?> Index()
    {
        for (; _indexed < _changes.Count; _indexed++)
        {
            _index[_changes[_indexed].Key] = _changes[_indexed].Value;
        }

        return _index;
    }

    private void Truncate(int count)
    {
        _changes.RemoveRange(count, _changes.Count - count);
        if (_indexed > count)
        {
            _index.Clear();
            _indexed = 0;
        }
    }
}
