using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Regions.Machine.Format;

/// <summary>Writes fields one after the other, in the format that <see cref="ByteReader"/> reads.</summary>
internal sealed class ByteWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    /// <summary>What was written.</summary>
    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    /// <summary>Writes one byte.</summary>
    public void Byte(byte value) => _bytes.Write([value]);

    /// <summary>Writes 4 bytes.</summary>
    public void Int32(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_bytes.GetSpan(4), value);
        _bytes.Advance(4);
    }

    /// <summary>Writes 8 bytes.</summary>
    public void UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.GetSpan(8), value);
        _bytes.Advance(8);
    }

    /// <summary>Writes a length (4) and these bytes.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        Int32(value.Length);
        _bytes.Write(value);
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
    public void Clear() => _bytes.ResetWrittenCount();

    /// <summary>Returns a copy of what was written.</summary>
    public byte[] ToArray() => _bytes.WrittenSpan.ToArray();
}
