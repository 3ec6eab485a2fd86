using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// The memory of the short values of one or more trees, in blocks. A value is written once: another leaf or tree gets
/// only its place. With an array for the values of each leaf, a put would leave garbage of several times its size,
/// which lives too long for a cheap collection.
/// </summary>
/// <remarks>
/// The used part of a block never changes, because readers have references to it. Only the block's header does, which
/// readers do not access. A view keeps the table of blocks that it was created with. So the writer removes a block from
/// a copy of the table, but adds one to the table itself, at a place to which no view refers.
/// </remarks>
internal sealed class ValueBlocks
{
    /// <summary>The size of the longest value that is stored in a block.</summary>
    internal const int ValueBytesMax = 512;

    private const int BlockBytesMin = 1024;
    private const int BlockBytesMax = 256 * 1024;

    // The number of the block (4) and of its bytes in use (4).
    private const int HeaderBytes = 8;

    private byte[] _last = [];
    private int _lastEnd;
    private long _usedBytes;
    private long _totalBytes;

    /// <summary>The table of blocks. Some places are null.</summary>
    internal byte[][] Table { get; private set; } = new byte[4][];

    /// <summary>Whether values should move out of the blocks that have much free space.</summary>
    internal bool HasTooMuchSpace => _totalBytes - _usedBytes > (_usedBytes / 2) + (2 * BlockBytesMax);

    /// <summary>
    /// Returns memory for a value that is put into a tree next. That of a short value is in a block, so the tree does
    /// not copy it.
    /// </summary>
    public Memory<byte> Allocate(int length)
    {
        if (length > ValueBytesMax)
        {
            return new byte[length];
        }

        if (_lastEnd + length > _last.Length)
        {
            AddBlock();
        }

        _lastEnd += length;
        return _last.AsMemory(_lastEnd - length, length);
    }

    /// <summary>Adds a value. It is copied, unless it is in a block already.</summary>
    internal BlockValue Add(ReadOnlyMemory<byte> value)
    {
        if (value.IsEmpty)
        {
            return default;
        }

        if (MemoryMarshal.TryGetArray(value, out var part) && part.Array is { Length: > HeaderBytes } array
            && BinaryPrimitives.ReadInt32LittleEndian(array) is var number
            && (uint)number < (uint)Table.Length && ReferenceEquals(Table[number], array))
        {
            AddToUsed(array, value.Length);
            return new BlockValue(number, part.Offset, value.Length);
        }

        return Copy(value.Span);
    }

    /// <summary>Removes a value, and its block if that has no other.</summary>
    internal void Remove(in BlockValue value)
    {
        if (value.Length == 0)
        {
            return;
        }

        var block = Table[value.Block];
        AddToUsed(block, -value.Length);
        MaybeFree(block);
    }

    /// <summary>Returns a value's new place, if its block has much free space; otherwise its old one.</summary>
    internal BlockValue Move(in BlockValue value)
    {
        if (value.Length == 0 || Table[value.Block] is var block && !IsSparse(block))
        {
            return value;
        }

        var moved = Copy(block.AsSpan(value.Start, value.Length));
        Remove(value);
        return moved;
    }

    /// <summary>Asserts that the trees together use this many bytes; for tests.</summary>
    internal void Validate(long usedBytes)
    {
        Invariant.Holds(_usedBytes == usedBytes);
        Invariant.Holds(_totalBytes == Table.Sum(block => block?.Length ?? 0));
        Invariant.Holds(_usedBytes == Table.Sum(block => block is null ? 0 : UsedBytes(block)));
    }

    private static int UsedBytes(byte[] block) => BinaryPrimitives.ReadInt32LittleEndian(block.AsSpan(4));

    // With this limit, a pass over all values leaves at most half of the space that starts the next one.
    private bool IsSparse(byte[] block) => block != _last && UsedBytes(block) < block.Length / 5 * 4;

    private BlockValue Copy(ReadOnlySpan<byte> value)
    {
        value.CopyTo(Allocate(value.Length).Span);
        AddToUsed(_last, value.Length);
        return new BlockValue(
            BinaryPrimitives.ReadInt32LittleEndian(_last), _lastEnd - value.Length, value.Length);
    }

    private void AddBlock()
    {
        var full = _last;
        var number = Array.IndexOf(Table, null);
        if (number < 0)
        {
            number = Table.Length;
            var table = Table;
            Array.Resize(ref table, 2 * number);
            Table = table;
        }

        // Small trees have small blocks.
        _last = GC.AllocateUninitializedArray<byte>(
            (int)Math.Clamp(_totalBytes / 8, BlockBytesMin, BlockBytesMax));
        _lastEnd = HeaderBytes;
        BinaryPrimitives.WriteInt32LittleEndian(_last, number);
        BinaryPrimitives.WriteInt32LittleEndian(_last.AsSpan(4), 0);
        Table[number] = _last;
        _totalBytes += _last.Length;
        if (full.Length > 0)
        {
            MaybeFree(full);
        }
    }

    private void AddToUsed(byte[] block, int bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(4), UsedBytes(block) + bytes);
        _usedBytes += bytes;
    }

    private void MaybeFree(byte[] block)
    {
        if (block != _last && UsedBytes(block) == 0)
        {
            Table = [.. Table];
            Array.Clear(Table, BinaryPrimitives.ReadInt32LittleEndian(block), 1);
            _totalBytes -= block.Length;
        }
    }
}
