using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// The in-memory storage engine: a B+tree that also counts keys. Its single writer changes it in place. A view is a
/// root. While views are in use, the writer copies nodes that are older than the newest view before it changes them, at
/// most once per view. Keys that are added in ascending order fill nodes to three quarters. Get and put take O(log n),
/// and a get allocates nothing. Not thread-safe, but its views are.
/// </summary>
internal sealed class BTreeEngine : IKvReader, IBTreeSource
{
    private readonly LiveViews _live = new();
    private readonly ValueBlocks _blocks;
    private Node _root;
    private long _epoch;

    /// <summary>Creates an empty engine whose short values are in these blocks. Others can use them, too.</summary>
    public BTreeEngine(ValueBlocks blocks)
    {
        _blocks = blocks;
        _root = new Leaf(_epoch);
    }

    /// <inheritdoc/>
    public long Count { get; private set; }

    /// <inheritdoc/>
    Node IBTreeSource.Root => _root;

    /// <inheritdoc/>
    byte[][] IBTreeSource.Blocks => _blocks.Table;

    /// <inheritdoc/>
    public long Version { get; private set; }

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) =>
        BTree.TryGet(this, key, out value);

    /// <inheritdoc/>
    public long CountOf(in KeyRange range) => BTree.CountOf(_root, Count, range);

    /// <inheritdoc/>
    public KvCursor OpenCursor() => new BTreeCursor(this);

    /// <summary>
    /// Sets the value of a key. Adds the key if it does not exist. Short values are copied, except from a tree with the
    /// same blocks. The memory of a long one stays in use, so it must not change afterwards.
    /// </summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        Version++;
        var isNew = Put(ref _root, key, value, out var split);
        Count += isNew ? 1 : 0;
        if (split is not null)
        {
            var root = new Branch(_epoch);
            root.Insert(0, [], _root, _root.Newest(_blocks.Table));
            root.Insert(1, split.Value.Key, split.Value.Node, split.Value.Node.Newest(_blocks.Table));
            _root = root;
        }
    }

    /// <summary>Removes a key; false if it does not exist.</summary>
    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (!TryGet(key, out _))
        {
            return false;
        }

        Version++;
        Remove(ref _root, key);
        Count--;
        if (_root is Branch { Count: 1 } root)
        {
            _root = root.Child(0);
        }

        return true;
    }

    /// <summary>Returns the current contents as an immutable view, in O(1).</summary>
    public IKvView Freeze()
    {
        var view = new BTreeView(this, _live);
        _epoch++;
        return view;
    }

    /// <summary>
    /// Moves the values of the leaf for this key out of blocks that have much free space. Returns the first key of the
    /// next leaf, or null after the last one.
    /// </summary>
    internal byte[]? MoveValues(ReadOnlySpan<byte> key)
    {
        Version++;
        byte[]? next = null;
        ref Node slot = ref _root;
        while (Own(ref slot) is Branch branch)
        {
            var position = branch.ChildFor(key);
            next = position + 1 < branch.Count ? branch.Divider(position + 1) : next;
            slot = ref branch.Child(position);
        }

        ((Leaf)slot).MoveValues(_blocks);
        return next;
    }

    /// <summary>
    /// Asserts the structure of the tree, and returns the bytes that its values need in the blocks; for tests.
    /// </summary>
    internal long Validate()
    {
        BTree.Validate(_root, _blocks.Table, low: null, high: null, isRoot: true);
        Invariant.Holds(_root.Total() == Count);
        var bytes = 0L;
        var cursor = OpenCursor();
        for (var more = cursor.Seek([]); more; more = cursor.Next())
        {
            bytes += cursor.Value.Length <= ValueBlocks.ValueBytesMax ? cursor.Value.Length : 0;
        }

        return bytes;
    }

    private Node Own(ref Node slot)
    {
        if (slot.Epoch != _epoch && _live.Any)
        {
            slot = slot.Copy(_epoch);
        }

        return slot;
    }

    // Returns whether the key is new. If the node was split, also returns the upper node and its first key.
    private bool Put(
        ref Node slot, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, out (byte[] Key, Node Node)? split)
    {
        var node = Own(ref slot);
        split = null;
        if (node is not Branch branch)
        {
            return PutInLeaf((Leaf)node, key, value, out split);
        }

        var position = branch.ChildFor(key);
        var isNew = Put(ref branch.Child(position), key, value, out var below);
        branch.Raise(position, Leaf.StampOf(value.Span));
        if (below is null)
        {
            branch.AddToCount(position, isNew ? 1 : 0);
            return isNew;
        }

        // To read all stamps of a split leaf would make puts slower. Both parts have the limit of the whole instead, so
        // a search by stamp may enter one leaf in vain for each put that split a leaf.
        var newest = branch.NewestAt(position);
        branch.Recount(position);
        var into = branch;
        position++;
        if (branch.IsFull)
        {
            (into, split) = Split(branch, ref position);
        }

        into.Insert(position, below.Value.Key, below.Value.Node, newest);
        return isNew;
    }

    private bool PutInLeaf(
        Leaf leaf, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, out (byte[] Key, Node Node)? split)
    {
        split = null;
        var position = leaf.LowerBound(key);
        if (leaf.IsAt(position, key))
        {
            leaf.SetValue(position, value, _blocks);
            return false;
        }

        var into = leaf;
        if (leaf.IsFull)
        {
            (into, split) = Split(leaf, ref position);
        }

        into.Insert(position, key, value, _blocks);
        return true;
    }

    // Moves the upper part of a full node to a new node, and returns the part that contains the position. If the
    // position is at the end, the lower part stays as full as possible, because ascending keys fill only the upper one.
    private (T Into, (byte[] Key, Node Node) Upper) Split<T>(T node, ref int position)
        where T : Node
    {
        var upper = (T)node.CreateSibling(_epoch);
        var at = position == node.Count ? node.Count - Node.CountMin : node.Count / 2;
        node.MoveTail(at, upper);
        var key = upper.Divider(0);
        if (position <= at)
        {
            return (node, (key, upper));
        }

        position -= at;
        return (upper, (key, upper));
    }

    private void Remove(ref Node slot, ReadOnlySpan<byte> key)
    {
        var node = Own(ref slot);
        if (node is not Branch branch)
        {
            var found = node.LowerBound(key);
            Invariant.Holds(node.IsAt(found, key));
            ((Leaf)node).Remove(found, _blocks);
            return;
        }

        var position = branch.ChildFor(key);
        Remove(ref branch.Child(position), key);
        branch.AddToCount(position, -1);
        if (branch.Child(position).Count < Node.CountMin && branch.Count > 1)
        {
            Refill(branch, Math.Max(position, 1));
        }
    }

    // Merges a child with the one before it, or balances the two if one node cannot hold both.
    private void Refill(Branch branch, int position)
    {
        var left = Own(ref branch.Child(position - 1));
        var right = Own(ref branch.Child(position));
        if (right is Branch upper)
        {
            upper.SetKey(0, branch.Divider(position));
        }

        if (left.Count + right.Count <= Node.Capacity)
        {
            right.MoveTail(0, left);
            branch.RemoveAt(position);
            branch.Recount(position - 1);
            branch.Restamp(position - 1, _blocks.Table);
            return;
        }

        var even = (left.Count + right.Count) / 2;
        if (left.Count < even)
        {
            right.MoveHead(even - left.Count, left);
        }
        else
        {
            left.MoveTailBefore(left.Count - even, right);
        }

        branch.SetKey(position, right.Divider(0));
        branch.Recount(position - 1);
        branch.Recount(position);
        branch.Restamp(position - 1, _blocks.Table);
        branch.Restamp(position, _blocks.Table);
    }
}
