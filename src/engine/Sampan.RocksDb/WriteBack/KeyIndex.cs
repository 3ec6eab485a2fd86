using Sampan.Base;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// The latest row of each key, in a B+tree. Unlike <see cref="Engine.BTreeEngine"/>, it has no keys of its own, copies
/// nothing for views, and never removes a key. It uses its nodes again after <see cref="Clear"/>. Not thread-safe.
/// </summary>
internal sealed class KeyIndex
{
    private readonly TableRows _rows;
    private readonly List<IndexNode> _nodes = [];
    private int _usedNodes;

    // Invariant: only the root can be empty.
    private IndexNode _root;

    /// <summary>An empty index of these rows.</summary>
    public KeyIndex(TableRows rows)
    {
        _rows = rows;
        _root = TakeNode();
    }

    /// <summary>Removes all keys.</summary>
    public void Clear()
    {
        _usedNodes = 0;
        _root = TakeNode();
    }

    /// <summary>Makes a row the latest one of its key, and returns the previous one, or none.</summary>
    public int Set(int row)
    {
        if (_root.IsFull)
        {
            var above = TakeNode();
            above.Adopt(_root);
            _root = above;
        }

        // Full nodes are split on the way down, so a parent always has room for another child.
        var key = _rows.KeyOf(row);
        var node = _root;
        while (!node.IsLeaf)
        {
            var child = node.ChildOf(key);
            if (child.IsFull)
            {
                node.Split(child, TakeNode());
                child = node.ChildOf(key);
            }

            node = child;
        }

        return node.Set(row, key);
    }

    /// <summary>Returns the latest row of a key, or none.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        var leaf = LeafOf(key);
        var place = leaf.Search(key);
        return place >= 0 ? leaf.Rows[place] : TableRows.None;
    }

    /// <summary>Copies some of the first rows from a key on. Returns their number; 0 if there are none.</summary>
    public int CopyFrom(ReadOnlySpan<byte> key, bool includesKey, Span<int> copy)
    {
        var (leaf, place) = Seek(key, includesKey);
        var rows = leaf.Rows[place..];
        if (rows.IsEmpty && leaf.Next is { } next)
        {
            rows = next.Rows;
        }

        var count = Math.Min(rows.Length, copy.Length);
        rows[..count].CopyTo(copy);
        return count;
    }

    /// <summary>The same for the last rows below a key, in descending order.</summary>
    public int CopyBelow(ReadOnlySpan<byte> key, Span<int> copy)
    {
        var (leaf, place) = Seek(key, includesKey: true);
        var rows = leaf.Rows[..place];
        if (rows.IsEmpty && leaf.Previous is { } previous)
        {
            rows = previous.Rows;
        }

        var count = Math.Min(rows.Length, copy.Length);
        rows[^count..].CopyTo(copy);
        copy[..count].Reverse();
        return count;
    }

    /// <summary>Returns the size of the keys and values in a range that has an end and is not empty.</summary>
    public long SumSizes(in KeyRange range)
    {
        var (first, start) = Seek(range.Start.Span, includesKey: true);
        var (last, end) = Seek(range.End.Span, includesKey: true);
        long bytes = last.SumSizes(0, end) - first.SumSizes(0, start);
        for (var leaf = first; leaf != last; leaf = leaf.Next)
        {
            Invariant.Holds(leaf.Next is not null);
            bytes += leaf.SizeBytes;
        }

        return bytes;
    }

    // Returns the place of the first row from a key on. It can be the end of the leaf.
    private (IndexNode Leaf, int Place) Seek(ReadOnlySpan<byte> key, bool includesKey)
    {
        var leaf = LeafOf(key);
        var place = leaf.Search(key);
        if (place < 0)
        {
            return (leaf, ~place);
        }

        return (leaf, includesKey ? place : place + 1);
    }

    private IndexNode LeafOf(ReadOnlySpan<byte> key)
    {
        var node = _root;
        while (!node.IsLeaf)
        {
            node = node.ChildOf(key);
        }

        return node;
    }

    private IndexNode TakeNode()
    {
        if (_usedNodes == _nodes.Count)
        {
            _nodes.Add(new IndexNode(_rows));
        }

        var node = _nodes[_usedNodes++];
        node.Clear();
        return node;
    }
}
