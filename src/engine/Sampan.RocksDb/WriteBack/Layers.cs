using Sampan.Base;
using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// A view of the storage, and the tables with all batches after it. They can be read at each position from the start of
/// the first table on. The view is disposed, and the tables can be used again, after the last user. Any thread.
/// </summary>
internal sealed class Layers
{
    private readonly IStorageView _stored;

    // The newest table is first.
    private readonly WriteTable[] _tables;
    private int _users = 1;

    /// <summary>Creates layers whose first user is the caller.</summary>
    public Layers(IStorageView stored, params WriteTable[] tables)
    {
        _stored = stored;
        _tables = tables;
        foreach (var table in tables)
        {
            table.Acquire();
        }
    }

    /// <summary>Counts another user, which must call <see cref="Release"/>.</summary>
    public Layers Acquire()
    {
        Invariant.Holds(Interlocked.Increment(ref _users) > 1);
        return this;
    }

    /// <summary>Ends a use.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) > 0)
        {
            return;
        }

        foreach (var table in _tables)
        {
            table.Release();
        }

        _stored.Dispose();
    }

    /// <summary>Finds the value of a key. Returns null if that needs the disk, and it may not use the disk.</summary>
    public bool? TryRead(ReadOnlySpan<byte> key, long position, bool usesDisk, out ReadOnlyMemory<byte> value)
    {
        foreach (var table in _tables)
        {
            if (table.TryRead(key, position, out value) is { } isFound)
            {
                return isFound;
            }
        }

        return usesDisk ? _stored.TryRead(key, out value) : _stored.TryReadFromMemory(key, out value);
    }

    /// <summary>Creates a cursor, which can outlive the caller's use.</summary>
    public IStorageCursor Scan(in KeyRange range, long position, ScanKind kind) =>
        Scan(range, position, kind, depth: 0);

    /// <summary>Returns the approximate size of a range in the tables.</summary>
    public long EstimateTableBytes(KeyRange range) => _tables.Sum(table => table.EstimateBytes(range));

    private IStorageCursor Scan(in KeyRange range, long position, ScanKind kind, int depth)
    {
        if (depth == _tables.Length)
        {
            return kind switch
            {
                ScanKind.Descending => _stored.ScanBack(range),
                ScanKind.Once => _stored.ScanOnce(range),
                _ => _stored.Scan(range),
            };
        }

        var isDescending = kind == ScanKind.Descending;
        return new TableCursor(_tables[depth], position, range, isDescending, OpenBelow)
        {
            Held = depth == 0 ? Acquire() : null,
        };

        IStorageCursor OpenBelow(KeyRange rest) => Scan(rest, position, kind, depth + 1);
    }
}
