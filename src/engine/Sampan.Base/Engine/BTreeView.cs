using Sampan.Base;

namespace Sampan.Engine;

/// <summary>A tree at the time of the freeze.</summary>
internal sealed class BTreeView : IKvView, IBTreeSource
{
    private readonly LiveViews _live;
    private int _isDisposed;

    /// <summary>Creates a view of this tree and adds it to the live views.</summary>
    public BTreeView(IBTreeSource source, LiveViews live)
    {
        Root = source.Root;
        Blocks = source.Blocks;
        Count = source.Count;
        _live = live;
        live.Add();
    }

    /// <inheritdoc/>
    public Node Root { get; }

    /// <inheritdoc/>
    public byte[][] Blocks { get; }

    /// <inheritdoc/>
    public long Count { get; }

    /// <inheritdoc/>
    public long Version => 0;

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        BTree.TryGet(this, key, out value);

    /// <inheritdoc/>
    public long CountOf(in KeyRange range) => BTree.CountOf(Root, Count, range);

    /// <inheritdoc/>
    public KvCursor OpenCursor() => new BTreeCursor(this);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _live.Remove();
        }
    }
}
