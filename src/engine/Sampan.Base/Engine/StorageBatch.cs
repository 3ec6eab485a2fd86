using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// Changes that an <see cref="IRegionStorage"/> applies as a whole. A later change sees the effects of earlier ones.
/// The bytes are copied, except by <see cref="PutShared"/>, so the caller can build keys in the same memory again. Not
/// thread-safe.
/// </summary>
internal sealed class StorageBatch
{
    private readonly List<StorageChange> _changes = [];

    // The memory for the next copies. Earlier changes keep the memory that it has replaced.
    private byte[] _bytes = [];
    private int _usedBytes;

    /// <summary>The number of changes.</summary>
    public int Count => _changes.Count;

    /// <summary>The size of all keys and values. The caller limits it.</summary>
    public int SizeBytes { get; private set; }

    /// <summary>Returns a change by its position.</summary>
    public StorageChange this[int index] => _changes[index];

    /// <summary>Sets the value of a key.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(StorageChangeKind.Put, key, value);

    /// <summary>Sets the value of a key without a copy. The bytes must not change until <see cref="Clear"/>.</summary>
    public void PutShared(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        Add(new StorageChange(StorageChangeKind.Put, key, value));

    /// <summary>Adds a change of another batch in the same way.</summary>
    public void AddShared(in StorageChange change) => Add(change);

    /// <summary>Deletes a key, if it exists.</summary>
    public void Delete(ReadOnlySpan<byte> key) => Add(StorageChangeKind.Delete, key, []);

    /// <summary>Deletes all keys of a range, which must have an end, at the cost of one change.</summary>
    public void DeleteRange(in KeyRange range)
    {
        Invariant.Holds(!range.IsUnbounded);
        if (!range.IsEmpty)
        {
            Add(StorageChangeKind.DeleteRange, range.Start.Span, range.End.Span);
        }
    }

    /// <summary>Reserves memory for this many more bytes, which saves allocations as the batch grows.</summary>
    public void Reserve(int bytes)
    {
        if (bytes > _bytes.Length - _usedBytes)
        {
            (_bytes, _usedBytes) = (new byte[Math.Max(bytes, Math.Min(2L * _bytes.Length, Array.MaxLength))], 0);
        }
    }

    /// <summary>Removes all changes, and keeps the memory for the next ones.</summary>
    public void Clear()
    {
        _changes.Clear();
        (SizeBytes, _usedBytes) = (0, 0);
    }

    private void Add(StorageChangeKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Reserve(checked(key.Length + value.Length));
        var copy = _bytes.AsMemory(_usedBytes, key.Length + value.Length);
        key.CopyTo(copy.Span);
        value.CopyTo(copy.Span[key.Length..]);
        _usedBytes += copy.Length;
        Add(new StorageChange(kind, copy[..key.Length], copy[key.Length..]));
    }

    private void Add(in StorageChange change)
    {
        SizeBytes = checked(SizeBytes + change.Key.Length + change.Value.Length);
        _changes.Add(change);
    }
}
