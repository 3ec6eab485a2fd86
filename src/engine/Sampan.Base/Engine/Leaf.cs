using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// A node that contains keys, and the places of their values in <see cref="ValueBlocks"/>. The bytes of the keys are in
/// one array. So a put into a tree with millions of keys neither leaves new objects behind nor stores references in old
/// ones. Both make the pauses of the garbage collector longer. Long keys and values stay in the memory of the caller.
/// </summary>
/// <remarks>
/// The used part of the array never changes, because readers have references to it, and so have copies of the leaf that
/// belong to views. New keys follow the used part. When the array is full, the leaf gets a new one without the keys
/// that it no longer needs.
/// </remarks>
internal sealed class Leaf : Node
{
    // A full leaf with the longest keys has an array of 24 KiB, so a position in it fits into two bytes.
    private const int KeyBytesMax = 256;

    // Free space of a new array. It also limits how often a leaf with few keys needs a new one.
    private const int FreeBytesMin = 64;

    // The start of a key that is not in the array, and the block of a value that is not in a block.
    private const int Elsewhere = -1;

    private readonly Item[] _items = new Item[Capacity];
    private byte[] _keys = [];
    private int _usedBytes;

    // The bytes of the array that items refer to.
    private int _neededBytes;

    // Long keys and values, at the positions of their items; null until there is one.
    private LongItem[]? _long;

    private bool HasTooMuchSpace => _keys.Length > FreeBytesMin + (4 * _neededBytes);

    /// <summary>Creates an empty leaf in this epoch.</summary>
    public Leaf(long epoch)
        : base(first: 0, epoch)
    {
    }

    /// <inheritdoc/>
    public override long Total() => Count;

    /// <summary>Returns the stamp of a value: its first eight bytes, little-endian; 0 if it is shorter.</summary>
    public static long StampOf(ReadOnlySpan<byte> value) =>
        value.Length >= sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(value) : 0;

    /// <inheritdoc/>
    public override long Newest(byte[][] blocks)
    {
        var newest = long.MinValue;
        for (var i = 0; i < Count; i++)
        {
            newest = Math.Max(newest, StampAt(i, blocks));
        }

        return newest;
    }

    /// <summary>Returns the stamp of the value at a position.</summary>
    public long StampAt(int position, byte[][] blocks) => StampOf(Value(position, blocks).Span);

    /// <inheritdoc/>
    public override ReadOnlySpan<byte> Key(int position)
    {
        ref readonly var item = ref _items[position];
        return item.KeyStart == Elsewhere ? LongAt(position).Key.Span : _keys.AsSpan(item.KeyStart, item.KeyBytes);
    }

    /// <inheritdoc/>
    public override byte[] Divider(int position) => Key(position).ToArray();

    /// <summary>Returns the key at a position. Its bytes never change.</summary>
    public ReadOnlyMemory<byte> KeyMemory(int position)
    {
        ref readonly var item = ref _items[position];
        return item.KeyStart == Elsewhere ? LongAt(position).Key : _keys.AsMemory(item.KeyStart, item.KeyBytes);
    }

    /// <summary>Returns the value at a position. Its bytes never change.</summary>
    public ReadOnlyMemory<byte> Value(int position, byte[][] blocks)
    {
        var value = _items[position].Value;
        return value.Length > 0 ? blocks[value.Block].AsMemory(value.Start, value.Length)
            : value.Block == Elsewhere ? LongAt(position).Value
            : default;
    }

    /// <inheritdoc/>
    public override Node CreateSibling(long epoch) => new Leaf(epoch);

    /// <summary>Replaces the value at a position.</summary>
    public void SetValue(int position, ReadOnlyMemory<byte> value, ValueBlocks blocks)
    {
        var old = _items[position].Value;
        StoreValue(position, value, blocks);
        blocks.Remove(old);
    }

    /// <summary>Inserts a key and value at a position.</summary>
    public void Insert(int position, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, ValueBlocks blocks)
    {
        Reserve(key.Length <= KeyBytesMax ? key.Length : 0);
        Shift(position, 1);
        StoreKey(position, key, default);
        StoreValue(position, value, blocks);
        KeyWasInserted(position);
    }

    /// <summary>Removes the key and value at a position.</summary>
    public void Remove(int position, ValueBlocks blocks)
    {
        blocks.Remove(_items[position].Value);
        RemoveAt(position);
    }

    /// <summary>Moves the values out of blocks that have much free space.</summary>
    public void MoveValues(ValueBlocks blocks)
    {
        for (var i = 0; i < Count; i++)
        {
            _items[i].Value = blocks.Move(_items[i].Value);
        }
    }

    /// <summary>Asserts that the array has the bytes of all keys and not much else; for tests.</summary>
    public void Validate()
    {
        Invariant.Holds(_neededBytes == _items.Take(Count).Sum(item => item.KeyBytes));
        Invariant.Holds(_neededBytes <= _usedBytes && _usedBytes <= _keys.Length);
        Invariant.Holds(!HasTooMuchSpace);
    }

    /// <inheritdoc/>
    protected override Node CopyItems(long epoch)
    {
        var copy = new Leaf(epoch)
        {
            _keys = _keys,
            _usedBytes = _usedBytes,
            _neededBytes = _neededBytes,
            _long = _long is null ? null : [.. _long],
        };
        Array.Copy(_items, copy._items, Count);
        return copy;
    }

    /// <inheritdoc/>
    protected override void InsertItems(Node from, int position, int count, int toPosition)
    {
        var source = (Leaf)from;
        var bytes = 0;
        for (var i = position; i < position + count; i++)
        {
            bytes += source._items[i].KeyBytes;
        }

        Reserve(bytes);
        Shift(toPosition, count);
        for (var i = 0; i < count; i++)
        {
            StoreKey(toPosition + i, source.Key(position + i), source.KeyMemory(position + i));
            var value = source._items[position + i].Value;
            _items[toPosition + i].Value = value;
            if (value.Block == Elsewhere)
            {
                LongAt(toPosition + i).Value = source.LongAt(position + i).Value;
            }
        }
    }

    /// <inheritdoc/>
    protected override void RemoveItems(int position, int count)
    {
        for (var i = position; i < position + count; i++)
        {
            _neededBytes -= _items[i].KeyBytes;
        }

        var rest = Count - position - count;
        Array.Copy(_items, position + count, _items, position, rest);
        if (_long is not null)
        {
            Array.Copy(_long, position + count, _long, position, rest);
            Array.Clear(_long, Count - count, count);
        }

        if (count > 1 || HasTooMuchSpace)
        {
            Trim(Count - count);
        }
    }

    private ref LongItem LongAt(int position) => ref (_long ??= new LongItem[Capacity])[position];

    // Makes room for this many bytes. A quarter of the needed bytes as free space limits both the memory and the
    // copies: a byte is copied five times in the mean.
    private void Reserve(int bytes)
    {
        if (_usedBytes + bytes > _keys.Length)
        {
            var needed = _neededBytes + bytes;
            Rebuild(Count, needed + Math.Max(needed / 4, FreeBytesMin));
        }
    }

    // A leaf from which others took items may not change for a long time, so it keeps only free space for a few
    // changes. Without it, the first puts into a tree that was filled in order would each copy a leaf.
    private void Trim(int count) => Rebuild(count, _neededBytes + (_neededBytes / 8));

    private void Rebuild(int count, int capacity)
    {
        var old = _keys;
        _keys = new byte[capacity];
        _usedBytes = 0;
        for (var i = 0; i < count; i++)
        {
            ref var item = ref _items[i];
            if (item.KeyStart != Elsewhere)
            {
                item.KeyStart = Append(old.AsSpan(item.KeyStart, item.KeyBytes));
            }
        }
    }

    private short Append(ReadOnlySpan<byte> key)
    {
        var start = _usedBytes;
        key.CopyTo(_keys.AsSpan(start));
        _usedBytes += key.Length;
        return (short)start;
    }

    // A long key that is in memory already is not copied.
    private void StoreKey(int position, ReadOnlySpan<byte> key, ReadOnlyMemory<byte> memory)
    {
        ref var item = ref _items[position];
        if (key.Length <= KeyBytesMax)
        {
            item.KeyStart = Append(key);
            item.KeyBytes = (short)key.Length;
            _neededBytes += key.Length;
            return;
        }

        item.KeyStart = Elsewhere;
        item.KeyBytes = 0;
        LongAt(position).Key = memory.IsEmpty ? key.ToArray() : memory;
    }

    private void StoreValue(int position, ReadOnlyMemory<byte> value, ValueBlocks blocks)
    {
        var isLong = value.Length > ValueBlocks.ValueBytesMax;
        _items[position].Value = isLong ? new BlockValue(Elsewhere, 0, 0) : blocks.Add(value);
        if (isLong || _long is not null)
        {
            LongAt(position).Value = isLong ? value : default;
        }
    }

    private void Shift(int position, int count)
    {
        Array.Copy(_items, position, _items, position + count, Count - position);
        if (_long is not null)
        {
            Array.Copy(_long, position, _long, position + count, Count - position);
            Array.Clear(_long, position, count);
        }
    }

    private struct Item
    {
        public short KeyStart;
        public short KeyBytes;
        public BlockValue Value;
    }

    private struct LongItem
    {
        public ReadOnlyMemory<byte> Key;
        public ReadOnlyMemory<byte> Value;
    }
}
