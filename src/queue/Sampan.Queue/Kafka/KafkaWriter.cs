using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Sampan.Base;

namespace Sampan.Queue.Kafka;

/// <summary>
/// Writes the fields of one response. In a flexible version, lengths are compact and each structure ends with an empty
/// list of tagged fields. One caller at a time.
/// </summary>
internal sealed class KafkaWriter(bool isFlexible)
{
    private const int CopiedBytesMax = 16 * 1024;

    // Longer explanations are cut: they can quote a string of the request, which can itself have the greatest length.
    private const int MessageLengthMax = 1000;

    private readonly ArrayBufferWriter<byte> _fields = new(128);
    private readonly List<(int Position, ReadOnlyMemory<byte> Bytes)> _inserted = [];

    /// <summary>The number of bytes that were written.</summary>
    public int Length => _fields.WrittenCount + _inserted.Sum(part => part.Bytes.Length);

    /// <summary>The first error that was written, for the metrics.</summary>
    public KafkaError FirstError { get; private set; }

    /// <summary>Writes a <c>bool</c>.</summary>
    public void WriteBool(bool value) => Next(1)[0] = value ? (byte)1 : (byte)0;

    /// <summary>Writes an <c>int8</c>.</summary>
    public void WriteInt8(sbyte value) => Next(1)[0] = unchecked((byte)value);

    /// <summary>Writes an <c>int16</c>.</summary>
    public void WriteInt16(short value) => BinaryPrimitives.WriteInt16BigEndian(Next(2), value);

    /// <summary>Writes an <c>int32</c>.</summary>
    public void WriteInt32(int value) => BinaryPrimitives.WriteInt32BigEndian(Next(4), value);

    /// <summary>Writes an <c>int64</c>.</summary>
    public void WriteInt64(long value) => BinaryPrimitives.WriteInt64BigEndian(Next(8), value);

    /// <summary>Writes a <c>uuid</c>.</summary>
    public void WriteUuid(UInt128 value) => BinaryPrimitives.WriteUInt128BigEndian(Next(16), value);

    /// <summary>Writes an error code.</summary>
    public void WriteError(KafkaError error)
    {
        FirstError = FirstError == KafkaError.None ? error : FirstError;
        WriteInt16((short)error);
    }

    /// <summary>Writes the field <c>ThrottleTimeMs</c>. It is always 0, because there are no quotas.</summary>
    public void WriteThrottleTime() => WriteInt32(0);

    /// <summary>Writes the explanation of an error, or null.</summary>
    public void WriteMessage(string? message) =>
        WriteString(message?.Length > MessageLengthMax ? message[..MessageLengthMax] : message);

    /// <summary>Writes a string of at most 32,767 bytes, or null.</summary>
    public void WriteString(string? value)
    {
        var length = value is null ? -1 : Encoding.UTF8.GetByteCount(value);
        Invariant.Holds(length <= short.MaxValue);
        if (isFlexible)
        {
            WriteLength(length);
        }
        else
        {
            WriteInt16((short)length);
        }

        if (length > 0)
        {
            Encoding.UTF8.GetBytes(value, Next(length));
        }
    }

    /// <summary>Writes <c>bytes</c> or <c>records</c>. They must not change until the response is sent.</summary>
    public void WriteBytes(ReadOnlyMemory<byte> value)
    {
        WriteLength(value.Length);
        if (value.Length > CopiedBytesMax)
        {
            _inserted.Add((_fields.WrittenCount, value));
        }
        else
        {
            _fields.Write(value.Span);
        }
    }

    /// <summary>Writes the length of an array; -1 for null. The caller writes the elements.</summary>
    public void WriteLength(int length)
    {
        if (!isFlexible)
        {
            WriteInt32(length);
            return;
        }

        var rest = (uint)(length + 1);
        for (; rest >= 0x80; rest >>= 7)
        {
            Next(1)[0] = (byte)((rest & 0x7F) | 0x80);
        }

        Next(1)[0] = (byte)rest;
    }

    /// <summary>Writes an array of numbers or strings.</summary>
    public void WriteValues<T>(IReadOnlyCollection<T> values, Action<T> write)
    {
        WriteLength(values.Count);
        foreach (var value in values)
        {
            write(value);
        }
    }

    /// <summary>Writes an array of structures, with the tagged fields of each.</summary>
    public void WriteStructs<T>(IReadOnlyCollection<T> values, Action<T> write)
    {
        WriteLength(values.Count);
        foreach (var value in values)
        {
            write(value);
            WriteTags();
        }
    }

    /// <summary>Ends a structure with an empty list of tagged fields. Does nothing in other versions.</summary>
    public void WriteTags()
    {
        if (isFlexible)
        {
            Next(1)[0] = 0;
        }
    }

    /// <summary>Replaces the first field, an <c>int32</c>, with the number of bytes that follow it.</summary>
    public void EndFrame() =>
        BinaryPrimitives.WriteInt32BigEndian(MemoryMarshal.AsMemory(_fields.WrittenMemory).Span, Length - 4);

    /// <summary>Returns the written bytes, in their order.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> GetParts()
    {
        var start = 0;
        foreach (var (position, bytes) in _inserted)
        {
            yield return _fields.WrittenMemory[start..position];
            yield return bytes;
            start = position;
        }

        yield return _fields.WrittenMemory[start..];
    }

    private Span<byte> Next(int length)
    {
        var span = _fields.GetSpan(length)[..length];
        _fields.Advance(length);
        return span;
    }
}
