using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Sampan.Base;

namespace Sampan.RocksDb.WriteBack;

/// <summary>
/// A node of a <see cref="KeyIndex"/>: rows in the order of their keys. In a branch, each row has the lowest key of the
/// child after it.
/// </summary>
/// <remarks>
/// Reading the key of a row usually misses the processor's cache. So each row has a <i>head</i> in the node: the first
/// four bytes of its key after the prefix that all keys between the node's bounds share. A search reads only the keys
/// with an equal head.
/// </remarks>
internal sealed class IndexNode(TableRows rows)
{
    private const int Capacity = 128;
    private const int Half = Capacity / 2;

    private Slots<uint> _heads;
    private Slots<int> _rows;
    private IndexNode[] _children = [];

    // Invariant: each key that reaches this node is at least the key of the first row, and below that of the second.
    // Without a row, there is no bound.
    private int _low;
    private int _high;
    private int _prefixBytes;

    /// <summary>The number of rows.</summary>
    public int Count { get; private set; }

    /// <summary>Whether it must be split before it gets another row.</summary>
    public bool IsFull => Count == Capacity;

    /// <summary>Whether it has no children.</summary>
    public bool IsLeaf => _children.Length == 0;

    /// <summary>The rows.</summary>
    public ReadOnlySpan<int> Rows => _rows[..Count];

    /// <summary>The size of the keys and values of a leaf.</summary>
    public int SizeBytes { get; private set; }

    /// <summary>The leaf before this one.</summary>
    public IndexNode? Previous { get; private set; }

    /// <summary>The leaf after this one.</summary>
    public IndexNode? Next { get; private set; }

    /// <summary>Makes it an empty leaf without bounds.</summary>
    public void Clear()
    {
        _children = [];
        _low = TableRows.None;
        _high = TableRows.None;
        _prefixBytes = 0;
        Count = 0;
        SizeBytes = 0;
        Previous = null;
        Next = null;
    }

    /// <summary>Makes an empty node the branch above the root.</summary>
    public void Adopt(IndexNode root)
    {
        _children = new IndexNode[Capacity + 1];
        _children[0] = root;
    }

    /// <summary>Returns the place of a key; or the complement of the place that it would get.</summary>
    public int Search(ReadOnlySpan<byte> key)
    {
        var head = HeadOf(key);
        ReadOnlySpan<uint> heads = _heads[..Count];
        var first = heads.IndexOfAnyInRange(head, uint.MaxValue);
        if (first < 0)
        {
            return ~Count;
        }

        if (heads[first] != head)
        {
            return ~first;
        }

        var equal = heads[first..].IndexOfAnyExcept(head);
        var end = equal < 0 ? Count : first + equal;
        while (first < end)
        {
            var middle = (first + end) >> 1;
            var order = rows.KeyOf(_rows[middle]).SequenceCompareTo(key);
            if (order == 0)
            {
                return middle;
            }

            if (order < 0)
            {
                first = middle + 1;
            }
            else
            {
                end = middle;
            }
        }

        return ~first;
    }

    /// <summary>Returns the child of a branch to which a key belongs.</summary>
    public IndexNode ChildOf(ReadOnlySpan<byte> key)
    {
        var place = Search(key);
        return _children[place >= 0 ? place + 1 : ~place];
    }

    /// <summary>Puts a row into a leaf, and returns the row with the same key that it replaces, or none.</summary>
    public int Set(int row, ReadOnlySpan<byte> key)
    {
        SizeBytes += rows.SizeOf(row);
        var place = Search(key);
        if (place < 0)
        {
            Insert(~place, row, key);
            return TableRows.None;
        }

        var previous = _rows[place];
        _rows[place] = row;
        SizeBytes -= rows.SizeOf(previous);
        return previous;
    }

    /// <summary>Moves the upper half of a full child into an empty node, which becomes the next child.</summary>
    public void Split(IndexNode child, IndexNode added)
    {
        Invariant.Holds(child.IsFull);
        var separator = child.MoveUpperHalf(added);
        var key = rows.KeyOf(separator);
        var place = ~Search(key);
        Invariant.Holds(_children[place] == child);
        _children.AsSpan(place + 1, Count - place).CopyTo(_children.AsSpan(place + 2));
        _children[place + 1] = added;
        Insert(place, separator, key);
    }

    /// <summary>Returns the size of the keys and values in some places of a leaf.</summary>
    public int SumSizes(int first, int end)
    {
        var bytes = 0;
        foreach (var row in Rows[first..end])
        {
            bytes += rows.SizeOf(row);
        }

        return bytes;
    }

    private void Insert(int place, int row, ReadOnlySpan<byte> key)
    {
        _heads[place..Count].CopyTo(_heads[(place + 1)..]);
        _rows[place..Count].CopyTo(_rows[(place + 1)..]);
        _heads[place] = HeadOf(key);
        _rows[place] = row;
        Count++;
    }

    // Returns the row whose key separates the halves. In a branch, it belongs to neither.
    private int MoveUpperHalf(IndexNode added)
    {
        var separator = _rows[Half];
        var first = IsLeaf ? Half : Half + 1;
        _heads[first..].CopyTo(added._heads);
        _rows[first..].CopyTo(added._rows);
        added._prefixBytes = _prefixBytes;
        added.Count = Capacity - first;
        Count = Half;
        if (IsLeaf)
        {
            added.SizeBytes = added.SumSizes(0, added.Count);
            SizeBytes -= added.SizeBytes;
            added.Previous = this;
            added.Next = Next;
            Next?.Previous = added;
            Next = added;
        }
        else
        {
            added._children = new IndexNode[Capacity + 1];
            _children.AsSpan(first).CopyTo(added._children);
        }

        added.Narrow(separator, _high);
        Narrow(_low, separator);
        return separator;
    }

    private void Narrow(int low, int high)
    {
        _low = low;
        _high = high;
        if (low == TableRows.None || high == TableRows.None)
        {
            return;
        }

        var prefixBytes = rows.KeyOf(low).CommonPrefixLength(rows.KeyOf(high));
        if (prefixBytes != _prefixBytes)
        {
            _prefixBytes = prefixBytes;
            for (var place = 0; place < Count; place++)
            {
                _heads[place] = HeadOf(rows.KeyOf(_rows[place]));
            }
        }
    }

    // Zeros fill a short head, so a higher key never has a lower head.
    private uint HeadOf(ReadOnlySpan<byte> key)
    {
        var rest = key[_prefixBytes..];
        if (BinaryPrimitives.TryReadUInt32BigEndian(rest, out var head))
        {
            return head;
        }

        for (var i = 0; i < rest.Length; i++)
        {
            head |= (uint)rest[i] << (24 - (8 * i));
        }

        return head;
    }

    [InlineArray(Capacity)]
    private struct Slots<T>
    {
        private T _first;
    }
}
