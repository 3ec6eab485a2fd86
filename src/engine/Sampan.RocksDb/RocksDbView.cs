using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.RocksDb.Native;

namespace Sampan.RocksDb;

/// <summary>The contents of a <see cref="RocksDbStorage"/> at one point in time: a snapshot of RocksDB.</summary>
internal sealed class RocksDbView : IStorageView
{
    private readonly string _folder;
    private readonly nint _address;
    private readonly NativeObject _snapshot;
    private readonly NativeObject _reads;

    // Guards the creation of the options for reads from memory, which most views never need.
    private readonly Lock _gate = new();
    private NativeObject? _memoryReads;

    /// <summary>Creates a view of the current contents.</summary>
    public RocksDbView(NativeObject database, string folder)
    {
        _folder = folder;
        var snapshot = Database.CreateSnapshot(database);
        var address = database.DangerousGetHandle();
        _address = address;
        _snapshot = new NativeObject(snapshot, old => Database.ReleaseSnapshot(address, old), database);
        _reads = new NativeObject(Options.CreateForReads(), Options.DestroyForReads, _snapshot);
        Options.SetSnapshot(_reads, _snapshot);
    }

    /// <summary>Reads a key with these options, which keep the database in use.</summary>
    public static bool TryRead(
        nint database, NativeObject options, string folder, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        nint error = 0;
        var found = Database.Get(database, options, key, key.Length, ref error);
        RocksErrors.ThrowIfAny(error, "read", folder);
        return TryTake(found, out value);
    }

    /// <summary>Copies bytes of RocksDB, which are valid only for a short time.</summary>
    public static byte[] Copy(nint start, nint length)
    {
        var copy = new byte[length];
        Marshal.Copy(start, copy, 0, copy.Length);
        return copy;
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        TryRead(_address, _reads, _folder, key, out value);

    /// <inheritdoc/>
    public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        nint error = 0;
        var isFound = TryTake(Database.Get(_address, EnsureMemoryReads(), key, key.Length, ref error), out value);
        if (error == 0)
        {
            return isFound;
        }

        // If the cause is not a missing block, the read from the disk reports it.
        Database.Free(error);
        return null;
    }

    /// <inheritdoc/>
    public IStorageCursor Scan(in KeyRange range) => Open(range, isDescending: false);

    /// <inheritdoc/>
    public IStorageCursor ScanOnce(in KeyRange range) => Open(range, isDescending: false, fillsCache: false);

    /// <inheritdoc/>
    public IStorageCursor ScanBack(in KeyRange range)
    {
        Invariant.Holds(!range.IsUnbounded);
        return Open(range, isDescending: true);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reads.Dispose();
        _memoryReads?.Dispose();
        _snapshot.Dispose();
    }

    private static bool TryTake(nint found, out ReadOnlyMemory<byte> value)
    {
        value = default;
        if (found == 0)
        {
            return false;
        }

        value = Copy(Database.ReadValue(found, out var length), length);
        Database.DestroyValue(found);
        return true;
    }

    private NativeObject EnsureMemoryReads()
    {
        lock (_gate)
        {
            if (_memoryReads is null)
            {
                ObjectDisposedException.ThrowIf(_reads.IsClosed, this);
                _memoryReads = new NativeObject(Options.CreateForReads(), Options.DestroyForReads, _snapshot);
                Options.SetSnapshot(_memoryReads, _snapshot);
                Options.SetTier(_memoryReads, 1);
            }

            return _memoryReads;
        }
    }

    private RocksDbCursor Open(in KeyRange range, bool isDescending, bool fillsCache = true)
    {
        // A cursor that is still open keeps the snapshot usable.
        ObjectDisposedException.ThrowIf(_reads.IsClosed, this);
        return new RocksDbCursor(_address, _snapshot, range, _folder, fillsCache) { IsDescending = isDescending };
    }
}
