using System.Buffers.Binary;
using System.Text;

namespace Sampan.Base;

/// <summary>
/// Reads the fields of <see cref="ByteWriter"/>. After a missing or invalid field, all fields are 0 or empty, so the
/// caller checks once, after the last field. A copy has its own position.
/// </summary>
internal ref struct ByteReader
{
    private readonly ReadOnlyMemory<byte> _all;
    private readonly ByteChunks? _kept;
    private ReadOnlySpan<byte> _rest;

    /// <summary>Creates a reader. If the bytes are overwritten later, <see cref="Data"/> needs other memory.</summary>
    public ByteReader(ReadOnlyMemory<byte> bytes, ByteChunks? kept = null)
    {
        (_all, _kept) = (bytes, kept);
        _rest = bytes.Span;
    }

    /// <summary>Whether a field was missing or invalid.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Whether every field was there, and nothing follows.</summary>
    public readonly bool IsComplete => !IsDamaged && _rest.IsEmpty;

    /// <summary>Whether more fields can be read.</summary>
    public readonly bool HasMore => !_rest.IsEmpty;

    /// <summary>The number of remaining bytes.</summary>
    public readonly int Left => _rest.Length;

    /// <summary>Creates a reader of a span. Its methods that return memory cannot be used.</summary>
    public static ByteReader OfSpan(ReadOnlySpan<byte> bytes) => new() { _rest = bytes };

    /// <summary>Marks the bytes as invalid.</summary>
    public void Fail()
    {
        IsDamaged = true;
        _rest = default;
    }

    /// <summary>Reads one byte.</summary>
    public byte Byte() => Raw(1) is [var value] ? value : (byte)0;

    /// <summary>Reads one byte, which must not be above a limit.</summary>
    public byte Byte(byte highest) => (byte)Limit(Byte(), highest);

    /// <summary>Reads whether a byte is not 0.</summary>
    public bool Flag() => Byte() != 0;

    /// <summary>Reads 4 bytes.</summary>
    public int Int32() => BinaryPrimitives.TryReadInt32LittleEndian(Raw(4), out var value) ? value : 0;

    /// <summary>Reads 4 bytes.</summary>
    public uint UInt32() => BinaryPrimitives.TryReadUInt32LittleEndian(Raw(4), out var value) ? value : 0;

    /// <summary>Reads 8 bytes.</summary>
    public long Int64() => BinaryPrimitives.TryReadInt64LittleEndian(Raw(8), out var value) ? value : 0;

    /// <summary>Reads 8 bytes.</summary>
    public ulong UInt64() => BinaryPrimitives.TryReadUInt64LittleEndian(Raw(8), out var value) ? value : 0;

    /// <summary>Reads 16 bytes.</summary>
    public UInt128 UInt128() => BinaryPrimitives.TryReadUInt128LittleEndian(Raw(16), out var value) ? value : 0;

    /// <summary>Reads 8 bytes, which must not be a negative number.</summary>
    public long Natural() => Limit(Int64(), long.MaxValue);

    /// <summary>Reads the number of items of a list (4). Each item has at least one byte.</summary>
    public int Count() => (int)Limit(Int32(), Left);

    /// <summary>Reads a count (4), which must not be above a limit.</summary>
    public int Count(int max) => (int)Limit(Int32(), max);

    /// <summary>Reads a <see cref="ByteWriter.ShortCount"/> of items that need at least one byte each.</summary>
    public int ShortCount()
    {
        var value = 0L;
        for (int shift = 0, next = 0x80; next >= 0x80 && shift < 35; shift += 7)
        {
            next = Byte();
            value |= (long)(next & 0x7F) << shift;
        }

        return (int)Limit(value, Left);
    }

    /// <summary>Reads a <see cref="ByteWriter.Text"/>.</summary>
    public string Text() => Encoding.UTF8.GetString(Raw(ShortCount()));

    /// <summary>Reads what <see cref="ByteWriter.List"/> wrote.</summary>
    public ReadOnlyMemory<byte>[] List()
    {
        var items = Count(Left / sizeof(int)) is > 0 and var count ? new ReadOnlyMemory<byte>[count] : [];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = Bytes();
        }

        return items;
    }

    /// <summary>Reads a length (4) and as many bytes, which are a part of the reader's memory.</summary>
    public ReadOnlyMemory<byte> Bytes()
    {
        var length = Raw(Int32()).Length;
        return IsDamaged ? default : _all.Slice(_all.Length - Left - length, length);
    }

    /// <summary>Reads a length (4) and as many bytes, which the caller can keep.</summary>
    public ReadOnlyMemory<byte> Data()
    {
        var bytes = Bytes();
        return _kept?.Copy(bytes.Span) ?? bytes;
    }

    /// <summary>Reads a range; null if there is none. An empty range is invalid.</summary>
    public KeyRange? Range()
    {
        var kind = Byte(highest: 2);
        if (kind == 0)
        {
            return null;
        }

        var start = Bytes();
        var range = kind == 2 ? KeyRange.From(start) : KeyRange.Between(start, Bytes());
        if (range.IsEmpty)
        {
            Fail();
        }

        return IsDamaged ? null : range;
    }

    /// <summary>Reads bytes that have no length before them.</summary>
    public ReadOnlySpan<byte> Raw(int length)
    {
        if (length < 0 || length > _rest.Length)
        {
            Fail();
            return default;
        }

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    private long Limit(long value, long highest)
    {
        if (value < 0 || value > highest)
        {
            Fail();
            return 0;
        }

        return value;
    }
}
