using Sampan.Base;
using Sampan.Engine;
using Sampan.RocksDb;

namespace Sampan.Regions.Storage;

/// <summary>
/// A storage with a <see cref="RowCache"/> for reads of single keys, also in views. Even if RocksDB has all blocks in
/// memory, such a read takes ten times as long, and RocksDB's own row cache does not allow the deletion of ranges.
/// </summary>
internal sealed class CachedStorage(IRegionStorage storage, long capacityBytes) : IRegionStorage, IDisposable
{
    // Makes the storage get the batches in the order of their numbers. Readers never wait for it.
    private readonly Lock _writing = new();

    // Guards the rows, and the number of the last batch that the storage has executed.
    private readonly Lock _gate = new();
    private readonly RowCache _rows = new(capacityBytes);
    private long _written;

    private long Written
    {
        get
        {
            lock (_gate)
            {
                return _written;
            }
        }
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var seen = Written;
        return TryFind(key, seen, out value) || (storage.TryRead(key, out value) && Keep(key, value, seen));
    }

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        lock (_writing)
        {
            lock (_gate)
            {
                _rows.Apply(batch, _written + 1);
            }

            var isWritten = false;
            try
            {
                storage.Write(batch);
                isWritten = true;
            }
            finally
            {
                End(isWritten);
            }
        }
    }

    /// <inheritdoc/>
    public IStorageView Freeze()
    {
        // Read first, so that the view certainly contains this batch.
        var seen = Written;
        return new View(this, storage.Freeze(), seen);
    }

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range) => storage.EstimateBytes(range);

    /// <inheritdoc/>
    public void Flush() => storage.Flush();

    /// <inheritdoc cref="RocksDbStorage.Compact"/>
    public void Compact(CancellationToken cancellation) => (storage as RocksDbStorage)?.Compact(cancellation);

    /// <inheritdoc/>
    public void Dispose() => (storage as IDisposable)?.Dispose();

    private void End(bool isWritten)
    {
        lock (_gate)
        {
            _written++;
            if (!isWritten)
            {
                _rows.Clear(_written);
            }
        }
    }

    private bool TryFind(ReadOnlySpan<byte> key, long seen, out ReadOnlyMemory<byte> value)
    {
        lock (_gate)
        {
            var found = _rows.Find(key, seen);
            value = found;
            return found is not null;
        }
    }

    // Returns true, for the result of a read.
    private bool Keep(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, long seen)
    {
        lock (_gate)
        {
            _rows.Add(key, value.Span, seen);
            return true;
        }
    }

    private sealed class View(CachedStorage cache, IStorageView view, long seen) : IStorageView
    {
        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
            cache.TryFind(key, seen, out value) || (view.TryRead(key, out value) && cache.Keep(key, value, seen));

        public IStorageCursor Scan(in KeyRange range) => view.Scan(range);

        public IStorageCursor ScanBack(in KeyRange range) => view.ScanBack(range);

        public IStorageCursor ScanOnce(in KeyRange range) => view.ScanOnce(range);

        public void Dispose() => view.Dispose();
    }
}
