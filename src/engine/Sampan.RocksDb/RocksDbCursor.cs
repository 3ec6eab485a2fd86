using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Engine;
using Sampan.RocksDb.Native;

namespace Sampan.RocksDb;

/// <summary>Reads the keys of a range from a <see cref="RocksDbView"/>, which may be disposed before.</summary>
internal sealed class RocksDbCursor : IStorageCursor
{
    private readonly string _folder;
    private readonly ReadOnlyMemory<byte> _start;
    private readonly NativeObject _end;
    private readonly NativeObject _options;
    private readonly NativeObject _iterator;
    private bool _isStarted;
    private bool _isOnKey;

    /// <summary>Creates a cursor that is before the first key of the range.</summary>
    public RocksDbCursor(nint database, NativeObject snapshot, in KeyRange range, string folder, bool fillsCache)
    {
        _folder = folder;
        // RocksDB does not accept an end before the start.
        _start = range.IsEmpty ? range.End : range.Start;
        _end = new NativeObject(Marshal.AllocHGlobal(range.End.Length), Marshal.FreeHGlobal, snapshot);
        _options = new NativeObject(Options.CreateForReads(), Options.DestroyForReads, _end);
        Options.SetSnapshot(_options, snapshot);
        Options.FillCache(_options, fillsCache ? (byte)1 : (byte)0);
        if (!range.IsUnbounded)
        {
            // Without an end, the cursor would also read deleted keys after the range.
            Marshal.Copy(range.End.ToArray(), 0, _end.DangerousGetHandle(), range.End.Length);
            Options.SetEnd(_options, _end, range.End.Length);
        }

        _iterator = new NativeObject(Iterator.Create(database, _options), Iterator.Destroy, _options);
    }

    /// <summary>Whether it begins with the last key.</summary>
    public bool IsDescending { get; init; }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Key
    {
        get
        {
            Invariant.Holds(_isOnKey);
            return RocksDbView.Copy(Iterator.ReadKey(_iterator, out var length), length);
        }
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Value
    {
        get
        {
            Invariant.Holds(_isOnKey);
            return RocksDbView.Copy(Iterator.ReadValue(_iterator, out var length), length);
        }
    }

    /// <inheritdoc/>
    public bool Next()
    {
        Move();
        _isOnKey = Iterator.IsOnKey(_iterator) != 0;
        if (_isOnKey)
        {
            _isOnKey = !IsDescending || Key.Span.SequenceCompareTo(_start.Span) >= 0;
        }
        else
        {
            nint error = 0;
            Iterator.ReadError(_iterator, ref error);
            RocksErrors.ThrowIfAny(error, "scan", _folder);
        }

        return _isOnKey;
    }

    private void Move()
    {
        if (_isStarted)
        {
            if (_isOnKey && IsDescending)
            {
                Iterator.Previous(_iterator);
            }
            else if (_isOnKey)
            {
                Iterator.Next(_iterator);
            }
        }
        else if (IsDescending)
        {
            // The end of the range limits the iterator.
            Iterator.SeekToLast(_iterator);
        }
        else
        {
            Iterator.Seek(_iterator, _start.Span, _start.Length);
        }

        _isStarted = true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _isOnKey = false;
        _iterator.Dispose();
        _options.Dispose();
        _end.Dispose();
    }
}
