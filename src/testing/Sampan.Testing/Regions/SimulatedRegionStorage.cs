using Sampan.Base;
using Sampan.Engine;

namespace Sampan.Testing.Regions;

/// <summary>
/// An <see cref="IRegionStorage"/> in memory, whose <see cref="Crash"/> loses what a real one can lose. Only its views
/// are thread-safe.
/// </summary>
internal sealed class SimulatedRegionStorage : IRegionStorage
{
    private readonly BTreeEngine _keys = new(new ValueBlocks());

    // The batches since the last flush.
    private readonly List<StorageChange[]> _volatile = [];
    private IKvView _durable;

    /// <summary>Creates an empty storage.</summary>
    public SimulatedRegionStorage() => _durable = _keys.Freeze();

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => _keys.TryGet(key, out value);

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        var changes = new StorageChange[batch.Count];
        for (var i = 0; i < changes.Length; i++)
        {
            changes[i] = batch[i] with { Key = batch[i].Key.ToArray(), Value = batch[i].Value.ToArray() };
        }

        _volatile.Add(changes);
        Apply(changes);
    }

    /// <inheritdoc/>
    public IStorageView Freeze() => new SimulatedStorageView(_keys.Freeze());

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range)
    {
        Invariant.Holds(!range.IsUnbounded);
        using var view = Freeze();
        using var cursor = view.Scan(range);
        var bytes = 0L;
        while (cursor.Next())
        {
            bytes += cursor.Key.Length + cursor.Value.Length;
        }

        return bytes;
    }

    /// <inheritdoc/>
    public void Flush()
    {
        _durable.Dispose();
        _durable = _keys.Freeze();
        _volatile.Clear();
    }

    /// <summary>
    /// Returns what is on the disk after a crash at this moment: the state after the last flush, or after a later batch
    /// that the generator selects. This storage must not be used afterwards.
    /// </summary>
    public SimulatedRegionStorage Crash(Prng prng)
    {
        var found = new SimulatedRegionStorage();
        var cursor = _durable.OpenCursor();
        for (var more = cursor.Seek([]); more; more = cursor.Next())
        {
            found._keys.Put(cursor.Key.Span, cursor.Value);
        }

        foreach (var changes in _volatile.Take(prng.NextBelow(_volatile.Count + 1)))
        {
            found.Apply(changes);
        }

        found.Flush();
        return found;
    }

    private void Apply(StorageChange[] changes)
    {
        foreach (var change in changes)
        {
            switch (change.Kind)
            {
                case StorageChangeKind.Put:
                    _keys.Put(change.Key.Span, change.Value);
                    break;
                case StorageChangeKind.Delete:
                    _keys.Remove(change.Key.Span);
                    break;
                case StorageChangeKind.DeleteRange:
                    DeleteRange(KeyRange.Between(change.Key, change.Value));
                    break;
                default:
                    Invariant.Unreachable("unknown change");
                    break;
            }
        }
    }

    private void DeleteRange(in KeyRange range)
    {
        // The cursor must seek again after each removal.
        var cursor = _keys.OpenCursor();
        while (cursor.Seek(range.Start.Span) && range.IsBeforeEnd(cursor.Key.Span))
        {
            _keys.Remove(cursor.Key.Span);
        }
    }
}
