using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Sampan.Queue.Kafka;

/// <summary>
/// Reads the fields of one request. In a flexible version, lengths are compact and each structure ends with tagged
/// fields, which are skipped. Malformed input throws <see cref="InvalidDataException"/>. One caller at a time.
/// </summary>
internal sealed class KafkaReader(ReadOnlyMemory<byte> bytes, bool isFlexible)
{
    /// <summary>
    /// The most elements in all arrays of a request together. An element of one byte becomes an object and a part of
    /// the response, so the size of the request alone does not limit the memory.
    /// </summary>
    public const int ElementsMax = 120_000;

    private const int ClientIdBytesMax = 255;

    private ReadOnlyMemory<byte> _rest = bytes;
    private int _elementsLeft = ElementsMax;

    /// <summary>The bytes that were not read yet.</summary>
    public ReadOnlyMemory<byte> Rest => _rest;

    /// <summary>Reads a <c>bool</c>.</summary>
    public bool ReadBool() => ReadInt8() != 0;

    /// <summary>Reads an <c>int8</c>.</summary>
    public sbyte ReadInt8() => unchecked((sbyte)Take(1).Span[0]);

    /// <summary>Reads an <c>int16</c>.</summary>
    public short ReadInt16() => BinaryPrimitives.ReadInt16BigEndian(Take(2).Span);

    /// <summary>Reads an <c>int32</c>.</summary>
    public int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(Take(4).Span);

    /// <summary>Reads an <c>int64</c>.</summary>
    public long ReadInt64() => BinaryPrimitives.ReadInt64BigEndian(Take(8).Span);

    /// <summary>Reads a <c>uuid</c>.</summary>
    public UInt128 ReadUuid() => BinaryPrimitives.ReadUInt128BigEndian(Take(16).Span);

    /// <summary>Reads a string that must not be null.</summary>
    public string ReadString() => ReadNullableString() ?? throw new InvalidDataException("a required string is null");

    /// <summary>Reads a string. Its UTF-8 has at most 32,767 bytes, so it can be written in every version.</summary>
    public string? ReadNullableString()
    {
        var length = isFlexible ? ReadVarint() - 1 : ReadInt16();
        if (length == -1)
        {
            return null;
        }

        var text = Take(length).Span;
        return length <= short.MaxValue && Utf8.IsValid(text)
            ? Encoding.UTF8.GetString(text)
            : throw new InvalidDataException("a string is too long or not UTF-8");
    }

    /// <summary>
    /// Reads the beginning of the client ID in a header. The ID is only displayed, so it does not have to be UTF-8.
    /// </summary>
    public string ReadClientId()
    {
        var text = ReadInt16() is var length and not -1 ? Take(length).Span : default;
        return Encoding.UTF8.GetString(text[..Math.Min(text.Length, ClientIdBytesMax)]);
    }

    /// <summary>
    /// Reads <c>bytes</c> or <c>records</c>; null is read as empty. The result is a part of the request, whose memory
    /// is reused after the handler has returned. Copy what must last longer.
    /// </summary>
    public ReadOnlyMemory<byte> ReadBytes() => ReadLength() is var length and not -1 ? Take(length) : default;

    /// <summary>Reads only the length of bytes or of an array, without a check; -1 for null.</summary>
    public int ReadLength() => isFlexible ? ReadVarint() - 1 : ReadInt32();

    /// <summary>Reads an array of numbers or strings; null is read as empty.</summary>
    public List<T> ReadValues<T>(Func<T> read) => ReadNullableValues(read) ?? [];

    /// <summary>Reads an array of numbers or strings that can be null.</summary>
    public List<T>? ReadNullableValues<T>(Func<T> read) => ReadArray(read, hasTags: false);

    /// <summary>Reads an array of structures, with the tagged fields of each; null is read as empty.</summary>
    public List<T> ReadStructs<T>(Func<T> read) => ReadNullableStructs(read) ?? [];

    /// <summary>Reads an array of structures that can be null, with the tagged fields of each.</summary>
    public List<T>? ReadNullableStructs<T>(Func<T> read) => ReadArray(read, hasTags: true);

    /// <summary>Skips the tagged fields at the end of a structure. Does nothing in other versions.</summary>
    public void SkipTags()
    {
        for (var count = isFlexible ? ReadVarint() : 0; count > 0; count--)
        {
            _ = ReadVarint();
            _ = Take(ReadVarint());
        }
    }

    private List<T>? ReadArray<T>(Func<T> read, bool hasTags)
    {
        var count = ReadLength();
        if (count == -1)
        {
            return null;
        }

        if (count < 0 || count > _rest.Length || count > _elementsLeft)
        {
            throw new InvalidDataException($"an array of {count} elements exceeds the request or its limit");
        }

        _elementsLeft -= count;
        var elements = new List<T>(Math.Min(count, 64));
        for (var i = 0; i < count; i++)
        {
            elements.Add(read());
            if (hasTags)
            {
                SkipTags();
            }
        }

        return elements;
    }

    private int ReadVarint()
    {
        var value = 0L;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var next = Take(1).Span[0];
            value |= (next & 0x7FL) << shift;
            if (next < 0x80 && value <= int.MaxValue)
            {
                return (int)value;
            }
        }

        throw new InvalidDataException("a length is too large");
    }

    private ReadOnlyMemory<byte> Take(int length)
    {
        if (length < 0 || length > _rest.Length)
        {
            throw new InvalidDataException("a field exceeds the request");
        }

        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
