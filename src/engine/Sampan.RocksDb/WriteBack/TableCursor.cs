using Sampan.Base;
using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>Reads the keys below a table, with the changes that the table had at a position.</summary>
internal sealed class TableCursor : IStorageCursor
{
    private readonly WriteTable _table;
    private readonly long _position;
    private readonly KeyRange _range;
    private readonly bool _isDescending;
    private readonly Func<KeyRange, IStorageCursor> _openBelow;
    private readonly IEnumerator<StorageChange> _changes;
    private IStorageCursor _below;

    // The next key of each source; null after its end.
    private StorageChange? _change;
    private ReadOnlyMemory<byte>? _keyBelow;

    // The sources that have the current key, and must therefore move next. At the start, both must.
    private bool _isInTable = true;
    private bool _isBelow = true;
    private bool _isOnKey;
    private bool _isDisposed;

    /// <summary>Creates a cursor that is before the first key of the range.</summary>
    public TableCursor(
        WriteTable table, long position, in KeyRange range, bool isDescending, Func<KeyRange, IStorageCursor> openBelow)
    {
        _table = table;
        _position = position;
        _range = range;
        _isDescending = isDescending;
        _openBelow = openBelow;
        _changes = table.Scan(range, isDescending, position).GetEnumerator();
        _below = openBelow(range);
    }

    /// <summary>The layers that it releases when it is disposed; null if a cursor above it does that.</summary>
    public Layers? Held { get; init; }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Key
    {
        get
        {
            Invariant.Holds(_isOnKey);
            return _isInTable ? _change.GetValueOrDefault().Key.ToArray() : _keyBelow.GetValueOrDefault();
        }
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Value
    {
        get
        {
            Invariant.Holds(_isOnKey);
            return _isInTable ? _change.GetValueOrDefault().Value.ToArray() : _below.Value;
        }
    }

    /// <inheritdoc/>
    public bool Next()
    {
        // The table may already have other rows.
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _isOnKey = false;
        var skipped = 0;
        for (Move(); _isInTable && _change is { Kind: StorageChangeKind.Delete }; Move())
        {
            skipped++;
        }

        _table.NoteSkipped(skipped);
        _isOnKey = _isInTable || _isBelow;
        return _isOnKey;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        _isOnKey = false;
        _changes.Dispose();
        _below.Dispose();
        Held?.Release();
    }

    private void Move()
    {
        if (_isBelow)
        {
            MoveBelow();
        }

        if (_isInTable)
        {
            _change = _changes.MoveNext() ? _changes.Current : null;
        }

        _isInTable = _change.HasValue;
        _isBelow = _keyBelow.HasValue;
        if (_change is { } change && _keyBelow is { } keyBelow)
        {
            var order = change.Key.Span.SequenceCompareTo(keyBelow.Span);
            _isInTable = _isDescending ? order >= 0 : order <= 0;
            _isBelow = order == 0 || !_isInTable;
        }
    }

    private void MoveBelow()
    {
        _keyBelow = null;
        while (_below.Next())
        {
            var key = _below.Key;
            if (_table.FindDeletedRange(key.Span, _position) is not { } deleted)
            {
                _keyBelow = key;
                return;
            }

            // The range can have millions of keys, so a new cursor continues after it.
            var rest = _openBelow(RestAfter(deleted));
            _below.Dispose();
            _below = rest;
        }
    }

    private KeyRange RestAfter(in KeyRange deleted)
    {
        if (_isDescending)
        {
            return KeyRange.Between(_range.Start, deleted.Start);
        }

        return _range.IsUnbounded ? KeyRange.From(deleted.End) : KeyRange.Between(deleted.End, _range.End);
    }
}
