using Sampan.Base;
using Sampan.Engine;

namespace Sampan.RocksDb.WriteBack;

/// <summary>What the readers of a <see cref="WriteBackStorage"/> see. Any thread.</summary>
/// <remarks>
/// A view is only a position, and each of its reads uses the current layers. So a view that stays open for hours keeps
/// no table in memory. Before the storage passes the position of a view, <see cref="Detach"/> gives the view layers of
/// its own.
/// </remarks>
internal sealed class OpenViews(Layers first)
{
    // Guards the fields below, and those of the views. No thread reads or writes keys while it has this lock.
    private readonly Lock _gate = new();

    // The views without layers of their own. Invariant: their positions ascend, and none is before the current layers.
    private readonly LinkedList<View> _attached = new();
    private Layers? _current = first;
    private long _position;

    /// <summary>Lets new reads and views see the rows before a position.</summary>
    public void Publish(long position)
    {
        lock (_gate)
        {
            Invariant.Holds(position >= _position);
            _position = position;
        }
    }

    /// <summary>Takes over layers with the same contents as the current ones, which can be read from here on.</summary>
    public void Replace(Layers layers, long start)
    {
        Layers replaced;
        lock (_gate)
        {
            Invariant.Holds(_current is not null);
            Invariant.Holds(start <= (_attached.First?.Value.Position ?? _position));
            replaced = _current;
            _current = layers;
        }

        replaced.Release();
    }

    /// <summary>Returns the current layers, which the caller must release, and the published position.</summary>
    public (Layers Layers, long Position) Acquire()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_current is null, this);
            return (_current.Acquire(), _position);
        }
    }

    /// <summary>Creates a view at the published position.</summary>
    public IStorageView Open()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_current is null, this);
            var view = new View(this, _position);
            view.Node = _attached.AddLast(view);
            return view;
        }
    }

    /// <summary>Returns the lowest position of a view without layers of its own; null if there is none.</summary>
    public long? FindOldest()
    {
        lock (_gate)
        {
            return _attached.First?.Value.Position;
        }
    }

    /// <summary>Takes over layers, for all views up to a position.</summary>
    public void Detach(Layers layers, long position)
    {
        lock (_gate)
        {
            while (_attached.First?.Value is { } view && view.Position <= position)
            {
                _attached.RemoveFirst();
                view.Node = null;
                view.Own = layers.Acquire();
            }
        }

        layers.Release();
    }

    /// <summary>Refuses new reads and views. The open views can still be read.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Invariant.Holds(_current is not null);
            Detach(_current, long.MaxValue);
            _current = null;
        }
    }

    private Layers Acquire(View view)
    {
        lock (_gate)
        {
            var layers = view.Node is null ? view.Own : _current;
            ObjectDisposedException.ThrowIf(layers is null, view);
            return layers.Acquire();
        }
    }

    private void Remove(View view)
    {
        Layers? own;
        lock (_gate)
        {
            if (view.Node is not null)
            {
                _attached.Remove(view.Node);
            }

            own = view.Own;
            view.Node = null;
            view.Own = null;
        }

        own?.Release();
    }

    // Invariant: an open view has either a node or layers, and a disposed one has neither.
    private sealed class View(OpenViews views, long position) : IStorageView
    {
        public long Position => position;

        public LinkedListNode<View>? Node { get; set; }

        public Layers? Own { get; set; }

        public bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
            TryRead(key, usesDisk: true, out value) == true;

        public bool? TryReadFromMemory(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
            TryRead(key, usesDisk: false, out value);

        public IStorageCursor Scan(in KeyRange range) => Scan(range, ScanKind.Ascending);

        public IStorageCursor ScanOnce(in KeyRange range) => Scan(range, ScanKind.Once);

        public IStorageCursor ScanBack(in KeyRange range)
        {
            Invariant.Holds(!range.IsUnbounded);
            return Scan(range, ScanKind.Descending);
        }

        public void Dispose() => views.Remove(this);

        private bool? TryRead(ReadOnlySpan<byte> key, bool usesDisk, out ReadOnlyMemory<byte> value)
        {
            var layers = views.Acquire(this);
            try
            {
                return layers.TryRead(key, position, usesDisk, out value);
            }
            finally
            {
                layers.Release();
            }
        }

        private IStorageCursor Scan(in KeyRange range, ScanKind kind)
        {
            var layers = views.Acquire(this);
            try
            {
                return layers.Scan(range, position, kind);
            }
            finally
            {
                layers.Release();
            }
        }
    }
}
