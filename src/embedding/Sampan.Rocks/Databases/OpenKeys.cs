using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.RocksDb;

namespace Sampan.Databases;

/// <summary>
/// The database of a <see cref="RocksState"/>, and its open transaction. One thread at a time.
/// </summary>
/// <remarks>
/// The transaction is an immutable set, so a command is undone by returning to the earlier set, and a scan sees no
/// later change. RocksDB's own indexed batch would rebuild its whole index for each undone command.
/// </remarks>
internal sealed class OpenKeys(string directory, long memoryBytes) : IDisposable
{
    private static readonly ImmutableSortedSet<Change> _none = ImmutableSortedSet.Create<Change>(
        Comparer<Change>.Create(static (one, other) => one.Key.AsSpan().SequenceCompareTo(other.Key)));

    private ImmutableSortedSet<Change> _changes = _none;

    // The changes before the current command; null during a read.
    private ImmutableSortedSet<Change>? _before;

    // No other replica gets this error, so the application cannot catch it for good.
    private ExceptionDispatchInfo? _failure;

    /// <summary>The committed data.</summary>
    public RocksDbStorage Storage { get; } = RocksDbStorage.Open(
        new() { Folder = directory, MemoryBytes = memoryBytes, OpenFilesMax = 256, SyncsWrites = true });

    /// <summary>Returns a copy of the value of a key; null if there is none.</summary>
    public byte[]? Get(byte[] key)
    {
        if (_changes.TryGetValue(new(key, null), out var change))
        {
            return change.Value?.ToArray();
        }

        return Guard(
            (Storage, key), static read => read.Storage.TryRead(read.key, out var value) ? value.ToArray() : null);
    }

    /// <summary>Sets a key, or deletes it. It keeps both arrays.</summary>
    public void Set(byte[] key, byte[]? value)
    {
        if (_before is null)
        {
            throw new InvalidOperationException("Only a command can change the state, and this is a read.");
        }

        var change = new Change(key, value);
        _changes = _changes.Remove(change).Add(change);
    }

    /// <summary>Returns copies of the keys and values of a range, as they are when the enumeration begins.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> Scan(KeyRange range)
    {
        using var changes = ChangesIn(_changes, range).GetEnumerator();
        using var view = Storage.Freeze();
        using var stored = view.Scan(range);
        var change = changes.MoveNext() ? changes.Current : null;
        var storedKey = NextKey(stored);
        while (change is not null || storedKey is not null)
        {
            var order = Compare(change?.Key, storedKey);
            if (order > 0 && storedKey is not null)
            {
                yield return (storedKey, stored.Value.ToArray());
            }
            else if (change?.Value is { } value)
            {
                yield return (change.Key.ToArray(), value.ToArray());
            }

            storedKey = order >= 0 ? NextKey(stored) : storedKey;
            if (order <= 0)
            {
                change = changes.MoveNext() ? changes.Current : null;
            }
        }
    }

    /// <inheritdoc cref="IAtomicState.BeginCommand"/>
    public void BeginCommand() => _before = _changes;

    /// <summary>Keeps or undoes the changes of a command.</summary>
    public void EndCommand(bool keeps)
    {
        _failure?.Throw();
        _changes = keeps ? _changes : _before ?? _changes;
        _before = null;
    }

    /// <summary>Writes the transaction with further changes, and syncs it.</summary>
    public void Commit(IEnumerable<(byte[] Key, byte[]? Value)> records)
    {
        var batch = new StorageBatch();
        foreach (var (key, value) in records.Concat(_changes.Select(change => (change.Key, change.Value))))
        {
            if (value is null)
            {
                batch.Delete(key);
            }
            else
            {
                batch.PutShared(key, value);
            }
        }

        Storage.Write(batch);
        _changes = _none;
    }

    /// <inheritdoc/>
    public void Dispose() => Storage.Dispose();

    // A sequence that has ended comes last.
    private static int Compare(byte[]? changed, byte[]? stored)
    {
        if (changed is null)
        {
            return 1;
        }

        return stored is null ? -1 : changed.AsSpan().SequenceCompareTo(stored);
    }

    private static IEnumerable<Change> ChangesIn(ImmutableSortedSet<Change> changes, KeyRange range)
    {
        var first = changes.IndexOf(new(range.Start.ToArray(), null));
        for (var i = first < 0 ? ~first : first; i < changes.Count && range.IsBeforeEnd(changes[i].Key); i++)
        {
            yield return changes[i];
        }
    }

    private byte[]? NextKey(IStorageCursor cursor) =>
        Guard(cursor, static all => all.Next() ? all.Key.ToArray() : null);

    private byte[]? Guard<TSubject>(TSubject subject, Func<TSubject, byte[]?> read)
    {
        try
        {
            return read(subject);
        }
        catch (IOException error) when (_before is not null)
        {
            _failure = ExceptionDispatchInfo.Capture(error);
            throw;
        }
    }

    // A null value deletes the key.
    private sealed class Change(byte[] key, byte[]? value)
    {
        public byte[] Key => key;

        public byte[]? Value => value;
    }
}
