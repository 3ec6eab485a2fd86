using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// A node of the tree: a <see cref="Leaf"/> or a <see cref="Branch"/>. The first eight bytes in which the keys of the
/// node can differ, their heads, are stored in an array, so most comparisons do not access the key.
/// </summary>
/// <remarks>
/// Invariants: 1. Keys are ascending. In a branch, the first key has no meaning, and key <c>i</c> is greater than every
/// key of child <c>i - 1</c> and not greater than any key of child <c>i</c>. 2. All keys with a meaning begin with the
/// same <c>_commonBytes</c> bytes. Because they are ascending, it suffices that the first and the last one do. 3. No
/// stamp below a child exceeds the limit that its branch has for it.
/// </remarks>
internal abstract class Node
{
    /// <summary>The number of keys or children in a full node.</summary>
    public const int Capacity = 64;

    /// <summary>The minimum number of keys or children in a node other than the root.</summary>
    public const int CountMin = Capacity / 4;

    private readonly ulong[] _heads = new ulong[Capacity];

    // The position of the first key with a meaning.
    private readonly int _first;
    private int _commonBytes;

    /// <summary>Creates an empty node in this epoch.</summary>
    protected Node(int first, long epoch)
    {
        _first = first;
        Epoch = epoch;
    }

    /// <summary>The epoch in which the node was created. Views that were created later share it.</summary>
    public long Epoch { get; }

    /// <summary>The number of keys (leaf) or children (branch).</summary>
    public int Count { get; private set; }

    /// <summary>Whether the node is full.</summary>
    public bool IsFull => Count == Capacity;

    /// <summary>Returns the number of keys in it and all nodes below it.</summary>
    public abstract long Total();

    /// <summary>Returns an upper limit of the stamps in it and all nodes below it.</summary>
    public abstract long Newest(byte[][] blocks);

    /// <summary>Returns the key at a position.</summary>
    public abstract ReadOnlySpan<byte> Key(int position);

    /// <summary>Returns the key at a position as an array, which no other key shares and which never changes.</summary>
    public abstract byte[] Divider(int position);

    /// <summary>Creates an empty node of the same kind.</summary>
    public abstract Node CreateSibling(long epoch);

    /// <summary>Copies the node into a later epoch.</summary>
    public Node Copy(long epoch)
    {
        var copy = CopyItems(epoch);
        Array.Copy(_heads, copy._heads, Count);
        copy._commonBytes = _commonBytes;
        copy.Count = Count;
        return copy;
    }

    /// <summary>
    /// Returns the position of the first key at or after this one. The first key of a branch is ignored.
    /// </summary>
    public int LowerBound(ReadOnlySpan<byte> key)
    {
        var (low, high) = (_first, Count);
        if (low >= high)
        {
            return low;
        }

        if (_commonBytes > 0)
        {
            var begin = key[..Math.Min(key.Length, _commonBytes)];
            var order = begin.SequenceCompareTo(Key(low)[.._commonBytes]);
            if (order != 0)
            {
                return order < 0 ? low : high;
            }
        }

        var head = HeadOf(key);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            var own = _heads[middle];
            if (own < head || (own == head && Key(middle).SequenceCompareTo(key) < 0))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    /// <summary>Whether the key at a position equals this one.</summary>
    public bool IsAt(int position, ReadOnlySpan<byte> key) => position < Count && Key(position).SequenceEqual(key);

    /// <summary>Removes the item at a position.</summary>
    public void RemoveAt(int position)
    {
        Array.Copy(_heads, position + 1, _heads, position, Count - position - 1);
        RemoveItems(position, 1);
        Count--;
    }

    /// <summary>Moves the items from a position on to the end of another node of the same kind.</summary>
    public void MoveTail(int position, Node to) => Move(position, Count - position, to, to.Count);

    /// <summary>Moves the first items to the end of another node of the same kind.</summary>
    public void MoveHead(int count, Node to) => Move(0, count, to, to.Count);

    /// <summary>Moves the last items to the start of the next node of the same kind.</summary>
    public void MoveTailBefore(int count, Node next) => Move(Count - count, count, next, 0);

    /// <summary>Copies the items without what this class contains.</summary>
    protected abstract Node CopyItems(long epoch);

    /// <summary>Copies items of another node to a position, before those that are there.</summary>
    protected abstract void InsertItems(Node from, int position, int count, int toPosition);

    /// <summary>Removes items and moves those after them.</summary>
    protected abstract void RemoveItems(int position, int count);

    /// <summary>A key was inserted at this position, so the node has one more.</summary>
    protected void KeyWasInserted(int position)
    {
        Array.Copy(_heads, position, _heads, position + 1, Count - position);
        Count++;
        if (position > _first && position < Count - 1)
        {
            // Its neighbors begin with the common bytes, so it does, too.
            _heads[position] = HeadOf(Key(position));
        }
        else if (position >= _first)
        {
            var before = _commonBytes;
            _commonBytes = CommonBytes();
            if (_commonBytes == before)
            {
                _heads[position] = HeadOf(Key(position));
            }
            else
            {
                SetHeads();
            }
        }
    }

    /// <summary>Finds the common bytes and the heads again, after other changes than the insertion of a key.</summary>
    protected void Compress()
    {
        _commonBytes = CommonBytes();
        SetHeads();
    }

    private void Move(int position, int count, Node to, int toPosition)
    {
        Invariant.Holds(to.Count + count <= Capacity);
        to.InsertItems(this, position, count, toPosition);
        to.Count += count;
        RemoveItems(position, count);
        Count -= count;
        Compress();
        to.Compress();
    }

    // The head of a key that begins like all keys here, as a number with the same sort order.
    private ulong HeadOf(ReadOnlySpan<byte> key)
    {
        var rest = key[_commonBytes..];
        if (rest.Length >= 8)
        {
            return BinaryPrimitives.ReadUInt64BigEndian(rest);
        }

        var head = 0UL;
        for (var i = 0; i < rest.Length; i++)
        {
            head |= (ulong)rest[i] << (56 - (8 * i));
        }

        return head;
    }

    private int CommonBytes() => Count > _first ? Key(_first).CommonPrefixLength(Key(Count - 1)) : 0;

    private void SetHeads()
    {
        for (var i = _first; i < Count; i++)
        {
            _heads[i] = HeadOf(Key(i));
        }
    }
}
