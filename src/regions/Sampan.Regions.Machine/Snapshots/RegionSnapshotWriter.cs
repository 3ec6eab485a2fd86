using Sampan.Base;
using Sampan.Engine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.State;

namespace Sampan.Regions.Machine.Snapshots;

/// <summary>
/// Writes everything that belongs to a region: keys, sessions, outcomes, range and open move. There is one file: the
/// state (length, bytes), then for each entry of the storage its key without the region (length, bytes) and its value
/// (length, bytes).
/// </summary>
internal sealed class RegionSnapshotWriter : ISnapshotWriter
{
    /// <summary>The name of the file.</summary>
    public const string File = "region";

    private const int PartBytes = 256 * 1024;

    private readonly IStorageView _view;
    private readonly KeyRange _keys;

    // A cursor keeps the storage's tables in memory, and a writer can wait long behind those of other regions.
    private IStorageCursor? _cursor;

    // What the next part begins with: an entry can be larger than a part.
    private readonly ByteWriter _rest = new();
    private int _written;
    private bool _isStarted;

    /// <summary>A writer that disposes the view.</summary>
    public RegionSnapshotWriter(RegionState state, RegionKeys keys, IStorageView view)
    {
        _view = view;
        _keys = keys.AllButState;
        _rest.Bytes(state.EncodeAt(appliedIndex: 0));
    }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        if (!_isStarted)
        {
            sink.BeginFile(File);
            _isStarted = true;
        }

        if (_written == _rest.Written.Length && !ReadNext())
        {
            return false;
        }

        var part = Math.Min(_rest.Written.Length - _written, PartBytes);
        sink.Write(_rest.Written.Slice(_written, part));
        _written += part;
        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _cursor?.Dispose();
        _view.Dispose();
    }

    private bool ReadNext()
    {
        _cursor ??= _view.Scan(_keys);
        _rest.Clear();
        while (_rest.Written.Length < PartBytes && _cursor.Next())
        {
            _rest.Bytes(_cursor.Key.Span[RegionKeys.RegionBytes..]);
            _rest.Bytes(_cursor.Value.Span);
        }

        _written = 0;
        return _rest.Written.Length > 0;
    }
}
