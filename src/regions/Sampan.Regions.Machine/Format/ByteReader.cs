using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Regions.Machine.Format;

/// <summary>
/// Reads fields one after the other. Behind the end, or after a length that is wrong, all fields are empty, and
/// <see cref="IsComplete"/> stays false. So the caller checks once, after the last field.
/// </summary>
internal sealed class ByteReader
{
    private ReadOnlyMemory<byte> _rest;
    private bool _isDamaged;

    /// <summary>A reader of these bytes. What it returns are parts of them.</summary>
    public ByteReader(ReadOnlyMemory<byte> bytes) => _rest = bytes;

    /// <summary>Whether every field was there, and nothing follows.</summary>
    public bool IsComplete => !_isDamaged && _rest.IsEmpty;

    /// <summary>Whether a field was missing.</summary>
    public bool IsDamaged => _isDamaged;

    /// <summary>What was not read yet.</summary>
    public ReadOnlyMemory<byte> Rest => _rest;

    /// <summary>Reads one byte.</summary>
    public byte Byte() => Take(1) is { IsEmpty: false } field ? field.Span[0] : (byte)0;

    /// <summary>Reads 4 bytes.</summary>
    public int Int32() => Take(4) is { IsEmpty: false } field ? BinaryPrimitives.ReadInt32LittleEndian(field.Span) : 0;

    /// <summary>Reads 8 bytes.</summary>
    public ulong UInt64() =>
        Take(8) is { IsEmpty: false } field ? BinaryPrimitives.ReadUInt64LittleEndian(field.Span) : 0;

    /// <summary>Reads 16 bytes.</summary>
    public UInt128 UInt128() =>
        Take(16) is { IsEmpty: false } field ? BinaryPrimitives.ReadUInt128LittleEndian(field.Span) : 0;

    /// <summary>Reads a count (4). One above the limit counts as damage.</summary>
    public int Count(int max)
    {
        var count = Int32();
        _isDamaged |= count < 0 || count > max;
        return _isDamaged ? 0 : count;
    }

    /// <summary>Reads what <see cref="ByteWriter.List"/> wrote.</summary>
    public ReadOnlyMemory<byte>[] List()
    {
        var items = Count(_rest.Length / sizeof(int)) is > 0 and var count ? new ReadOnlyMemory<byte>[count] : [];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = Bytes();
        }

        return items;
    }

    /// <summary>Reads a length and as many bytes.</summary>
    public ReadOnlyMemory<byte> Bytes() => Take(Int32());

    /// <summary>Reads a range; null if there is none. An empty range counts as damage.</summary>
    public KeyRange? Range()
    {
        var kind = Byte();
        if (kind == 0)
        {
            return null;
        }

        var start = Bytes();
        var range = kind == 2 ? KeyRange.From(start) : KeyRange.Between(start, Bytes());
        _isDamaged |= kind > 2 || range.IsEmpty;
        return _isDamaged ? null : range;
    }

    private ReadOnlyMemory<byte> Take(int length)
    {
        if (_isDamaged || length < 0 || length > _rest.Length)
        {
            _isDamaged = true;
            return default;
        }

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
