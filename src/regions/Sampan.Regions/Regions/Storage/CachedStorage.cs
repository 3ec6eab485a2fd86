using Sampan.Base;
using Sampan.Engine;
using Sampan.RocksDb.WriteBack;

namespace Sampan.Regions.Storage;

/// <summary>
/// A storage with a <see cref="RowCache"/> for reads of single keys, also in views. Even if RocksDB has all blocks in
/// memory, such a read takes ten times as long, and RocksDB's own row cache does not allow the deletion of ranges.
/// </summary>
/// <remarks>
/// The cache has parts with separate locks, and batches are written at the same time, so regions do not wait for each
/// other. Batches that overlap in time belong to different regions, and have no key in common.
/// </remarks>
internal sealed class CachedStorage : IRegionStorage, IDisposable
{
    private const int PartsMax = 16;

    // A smaller part could not hold the largest row.
    private const long PartBytesMin = 2 << 20;

    private readonly IRegionStorage _storage;
    private readonly Part[] _parts;

    // Guards the numbers of batches. Readers never wait for it.
    private readonly Lock _numbering = new();
    private readonly List<long> _unfinished = [];
    private long _begun;

    // The storage has executed all batches up to this one.
    private long _written;

    /// <summary>An empty cache of this size.</summary>
    public CachedStorage(IRegionStorage storage, long capacityBytes)
        : this(storage, capacityBytes, (int)Math.Clamp(capacityBytes / PartBytesMin, 1, PartsMax))
    {
    }

    /// <summary>The same with a number of parts.</summary>
    public CachedStorage(IRegionStorage storage, long capacityBytes, int parts)
    {
        _storage = storage;
        _parts = [.. Enumerable.Range(0, parts).Select(_ => new Part(new RowCache(capacityBytes / parts)))];
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var (seen, part) = (Volatile.Read(ref _written), PartOf(key));
        return part.TryFind(key, seen, out value) || (_storage.TryRead(key, out value) && part.Keep(key, value, seen));
    }

    /// <inheritdoc/>
    public void Write(StorageBatch batch)
    {
        var (number, isWritten) = (Begin(), false);
        try
        {
            for (var i = 0; i < batch.Count; i++)
            {
                var change = batch[i];
                if (change.Kind == StorageChangeKind.DeleteRange)
                {
                    Clear(number);
                    break;
                }

                PartOf(change.Key.Span).Apply(change, number);
            }

            _storage.Write(batch);
            isWritten = true;
        }
        finally
        {
            End(number, isWritten);
        }
    }

    /// <inheritdoc/>
    public IStorageView Freeze()
    {
        // Read first, so that the view certainly contains this batch.
        var seen = Volatile.Read(ref _written);
        return new View(this, _storage.Freeze(), seen);
    }

    /// <inheritdoc/>
    public long EstimateBytes(in KeyRange range) => _storage.EstimateBytes(range);

    /// <inheritdoc/>
    public void Flush() => _storage.Flush();

    /// <inheritdoc cref="WriteBackStorage.Compact"/>
    public void Compact(CancellationToken cancellation) => (_storage as WriteBackStorage)?.Compact(cancellation);

    /// <inheritdoc/>
    public void Dispose() => (_storage as IDisposable)?.Dispose();

    private Part PartOf(ReadOnlySpan<byte> key) => _parts[Crc32C.Of(key) % (uint)_parts.Length];

    private long Begin()
    {
        lock (_numbering)
        {
            _unfinished.Add(++_begun);
            return _begun;
        }
    }

    private void End(long number, bool isWritten)
    {
        if (!isWritten)
        {
            Clear(number);
        }

        lock (_numbering)
        {
            _unfinished.Remove(number);
            Volatile.Write(ref _written, _unfinished.Count == 0 ? _begun : _unfinished[0] - 1);
        }
    }

    private void Clear(long number)
    {
        foreach (var part in _parts)
        {
            part.Clear(number);
        }
    }

    private sealed class Part(RowCache rows)
    {
        // Guards the rows.
        private readonly Lock _gate = new();

        public bool TryFind(ReadOnlySpan<byte> key, long seen, out ReadOnlyMemory<byte> value)
        {
            lock (_gate)
            {
                var found = rows.Find(key, seen);
                value = found;
                return found is not null;
            }
        }

        // Returns true, for the result of a read.
        public bool Keep(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, long seen)
        {
            lock (_gate)
            {
                rows.Add(key, value.Span, seen);
                return true;
            }
        }

        public void Apply(in StorageChange change, long number)
        {
            lock (_gate)
            {
                rows.Apply(change, number);
            }
        }

        public void Clear(long number)
        {
            lock (_gate)
            {
                rows.Clear(number);
            }
        }
    }

    private sealed class View(CachedStorage cache, IStorageView view, long seen) : IStorageView
    {
        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var part = cache.PartOf(key);
            return part.TryFind(key, seen, out value) || (view.TryRead(key, out value) && part.Keep(key, value, seen));
        }

        public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var part = cache.PartOf(key);
            if (part.TryFind(key, seen, out value))
            {
                return true;
            }

            var isFound = view.TryReadFromMemory(key, out value);
            return isFound == true ? part.Keep(key, value, seen) : isFound;
        }

        public IStorageCursor Scan(in KeyRange range) => view.Scan(range);

        public IStorageCursor ScanBack(in KeyRange range) => view.ScanBack(range);

        public IStorageCursor ScanOnce(in KeyRange range) => view.ScanOnce(range);

        public void Dispose() => view.Dispose();
    }
}
