namespace Sampan.Engine;

/// <summary>
/// A node that contains children, the keys that separate them, and for each child the number of its keys and an upper
/// limit of their stamps.
/// </summary>
internal sealed class Branch : Node
{
    private readonly byte[][] _keys = new byte[Capacity][];
    private readonly Node[] _children = new Node[Capacity];

    // Of each child. A put changes both numbers, so they are in one cache line.
    private readonly (long Count, long Newest)[] _sums = new (long Count, long Newest)[Capacity];

    /// <summary>Creates a branch without children in this epoch.</summary>
    public Branch(long epoch)
        : base(first: 1, epoch)
    {
    }

    /// <inheritdoc/>
    public override long Total()
    {
        var total = 0L;
        for (var i = 0; i < Count; i++)
        {
            total += _sums[i].Count;
        }

        return total;
    }

    /// <inheritdoc/>
    public override long Newest(byte[][] blocks)
    {
        var newest = long.MinValue;
        for (var i = 0; i < Count; i++)
        {
            newest = Math.Max(newest, _sums[i].Newest);
        }

        return newest;
    }

    /// <inheritdoc/>
    public override ReadOnlySpan<byte> Key(int position) => _keys[position];

    /// <inheritdoc/>
    public override byte[] Divider(int position) => _keys[position];

    /// <inheritdoc/>
    public override Node CreateSibling(long epoch) => new Branch(epoch);

    /// <summary>Returns the position of the child to which a key belongs.</summary>
    public int ChildFor(ReadOnlySpan<byte> key)
    {
        var bound = LowerBound(key);
        return IsAt(bound, key) ? bound : bound - 1;
    }

    /// <summary>Returns the child at a position.</summary>
    public ref Node Child(int position) => ref _children[position];

    /// <summary>Returns the number of keys in the child at a position.</summary>
    public long CountAt(int position) => _sums[position].Count;

    /// <summary>Returns an upper limit of the stamps in the child at a position.</summary>
    public long NewestAt(int position) => _sums[position].Newest;

    /// <summary>Adds to the number of keys in the child at a position.</summary>
    public void AddToCount(int position, long difference) => _sums[position].Count += difference;

    /// <summary>A value with this stamp was put into the child at a position.</summary>
    public void Raise(int position, long stamp)
    {
        ref var newest = ref _sums[position].Newest;
        newest = Math.Max(newest, stamp);
    }

    /// <summary>
    /// Recalculates the number of keys in the child at a position, after a split, merge or balancing.
    /// </summary>
    public void Recount(int position) => _sums[position].Count = _children[position].Total();

    /// <summary>Recalculates the limit of the stamps in the child at a position, after a merge or balancing.</summary>
    public void Restamp(int position, byte[][] blocks) =>
        _sums[position].Newest = _children[position].Newest(blocks);

    /// <summary>Inserts a child, its first key and a limit of its stamps at a position.</summary>
    public void Insert(int position, byte[] key, Node child, long newest)
    {
        Shift(position, 1);
        _keys[position] = key;
        _children[position] = child;
        _sums[position] = (child.Total(), newest);
        KeyWasInserted(position);
    }

    /// <summary>Replaces the separating key at a position.</summary>
    public void SetKey(int position, byte[] key)
    {
        _keys[position] = key;
        Compress();
    }

    /// <inheritdoc/>
    protected override Node CopyItems(long epoch)
    {
        var copy = new Branch(epoch);
        copy.InsertItems(this, 0, Count, 0);
        return copy;
    }

    /// <inheritdoc/>
    protected override void InsertItems(Node from, int position, int count, int toPosition)
    {
        var source = (Branch)from;
        Shift(toPosition, count);
        Array.Copy(source._keys, position, _keys, toPosition, count);
        Array.Copy(source._children, position, _children, toPosition, count);
        Array.Copy(source._sums, position, _sums, toPosition, count);
    }

    /// <inheritdoc/>
    protected override void RemoveItems(int position, int count)
    {
        var rest = Count - position - count;
        Array.Copy(_keys, position + count, _keys, position, rest);
        Array.Copy(_children, position + count, _children, position, rest);
        Array.Copy(_sums, position + count, _sums, position, rest);
        Array.Clear(_keys, Count - count, count);
        Array.Clear(_children, Count - count, count);
    }

    private void Shift(int position, int count)
    {
        Array.Copy(_keys, position, _keys, position + count, Count - position);
        Array.Copy(_children, position, _children, position + count, Count - position);
        Array.Copy(_sums, position, _sums, position + count, Count - position);
    }
}
