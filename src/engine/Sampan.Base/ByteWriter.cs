using System.Buffers.Binary;
using System.Text;

namespace Sampan.Base;

/// <summary>Writes little-endian fields, in the format that <see cref="ByteReader"/> reads.</summary>
internal sealed class ByteWriter(int capacity = 64)
{
    // From 85,000 bytes, an array is a large object, which only a full garbage collection frees.
    private const int SmallBytesMax = 80_000;

    private byte[] _bytes = new byte[capacity];
    private int _length;

    /// <summary>What was written.</summary>
    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

    /// <summary>What was written, without a copy. It changes after <see cref="Clear"/>.</summary>
    public Memory<byte> Memory => _bytes.AsMemory(0, _length);

    /// <summary>Writes bytes without a length.</summary>
    public void Raw(ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    /// <summary>Writes a number that is not negative, with seven bits in each byte.</summary>
    public void ShortCount(int value)
    {
        for (; value > sbyte.MaxValue; value >>= 7)
        {
            Byte(unchecked((byte)(value | 0x80)));
        }

        Byte((byte)value);
    }

    /// <summary>Writes a text as UTF-8, after its length as a <see cref="ShortCount"/>.</summary>
    public void Text(string value)
    {
        var length = Encoding.UTF8.GetByteCount(value);
        ShortCount(length);
        Encoding.UTF8.GetBytes(value, Take(length));
    }

    /// <summary>Writes a byte with 1 or 0.</summary>
    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <summary>Writes one byte.</summary>
    public void Byte(byte value) => Take(1)[0] = value;

    /// <summary>Writes 4 bytes.</summary>
    public void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    /// <summary>Writes 4 bytes.</summary>
    public void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Take(4), value);

    /// <summary>Writes 8 bytes.</summary>
    public void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Take(8), value);

    /// <summary>Writes 8 bytes.</summary>
    public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    /// <summary>Writes 8 bytes for each number.</summary>
    public void UInt64(params ReadOnlySpan<ulong> values)
    {
        foreach (var value in values)
        {
            UInt64(value);
        }
    }

    /// <summary>Writes 16 bytes.</summary>
    public void UInt128(UInt128 value) => BinaryPrimitives.WriteUInt128LittleEndian(Take(16), value);

    /// <summary>Writes a count (4), and each item with its length.</summary>
    public void List(IReadOnlyList<ReadOnlyMemory<byte>> items)
    {
        Int32(items.Count);
        for (var i = 0; i < items.Count; i++)
        {
            Bytes(items[i].Span);
        }
    }

    /// <summary>Writes a length (4) and these bytes.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        Int32(value.Length);
        value.CopyTo(Take(value.Length));
    }

    /// <summary>
    /// Writes a range: 0 for none; or 1, start and end; or 2 and the start of a range without an end.
    /// </summary>
    public void Range(KeyRange? range)
    {
        if (range is not { } some)
        {
            Byte(0);
            return;
        }

        Byte(some.IsUnbounded ? (byte)2 : (byte)1);
        Bytes(some.Start.Span);
        if (!some.IsUnbounded)
        {
            Bytes(some.End.Span);
        }
    }

    /// <summary>Begins again, with the same memory.</summary>
    public void Clear() => _length = 0;

    /// <summary>Returns a copy of what was written.</summary>
    public byte[] ToArray() => Written.ToArray();

    /// <summary>The same as the last call of this writer, which needs no copy if the capacity was exact.</summary>
    public byte[] Finish() => _length == _bytes.Length ? _bytes : ToArray();

    private Span<byte> Take(int length)
    {
        _length += length;
        if (_length > _bytes.Length)
        {
            Grow();
        }

        return _bytes.AsSpan(_length - length, length);
    }

    private void Grow()
    {
        var doubled = _length <= SmallBytesMax ? Math.Min(_bytes.Length * 2, SmallBytesMax) : _bytes.Length * 2;

        // Short fields often follow a long one.
        Array.Resize(ref _bytes, Math.Max(_length + 32, doubled));
    }
}
