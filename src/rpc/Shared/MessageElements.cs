using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Sampan;

/// <summary>
/// Counts the elements of an encoded request: its nested messages and the entries of its lists. Two bytes are enough
/// for an element, but its parsed object needs fifty or more, so the size of a request does not limit its memory.
/// </summary>
/// <remarks>Sampan.Grpc and Sampan.AspNetCore both compile this file, because neither references the other.</remarks>
internal static class MessageElements
{
    /// <summary>The limit of a method that sets none. A write of 1,024 operations has 2,048 elements.</summary>
    public const int DefaultMax = 16 * 1024;

    // Parsers refuse deeper messages.
    private const int DepthMax = 100;

    /// <summary>Returns a parser that drops unknown fields, which would also become objects.</summary>
    public static MessageParser ParserOf(MessageDescriptor type) => type.Parser.WithDiscardUnknownFields(true);

    /// <summary>Whether a parser would create more elements than this, even if it then finds invalid bytes.</summary>
    public static bool Exceed(MessageDescriptor type, in ReadOnlySequence<byte> message, long max) =>
        message.Length > max && Count(type, message, depth: 0) > max;

    /// <summary>Returns the error for a request that exceeds <see cref="DefaultMax"/>.</summary>
    public static string Explain(MessageDescriptor type) =>
        $"sampan: the {type.Name} has too many elements; at most {DefaultMax} are allowed";

    private static long Count(MessageDescriptor type, in ReadOnlySequence<byte> message, int depth)
    {
        var reader = new SequenceReader<byte>(message);
        long count = 0;
        while (!reader.End && depth <= DepthMax)
        {
            var tag = ReadVarint(ref reader);
            var content = ReadContent(ref reader, WireFormat.GetTagWireType(tag));
            var field = type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag));
            count += field switch
            {
                { FieldType: FieldType.Message } => 1 + Count(field.MessageType, content, depth + 1),
                { IsRepeated: true, FieldType: FieldType.Bytes or FieldType.String } => 1,

                // Each byte of a packed list can be a number.
                { IsRepeated: true } => Math.Max(1, content.Length),
                _ => 0,
            };
        }

        return count;
    }

    // A parser begins with a truncated field before it refuses it, so the part that exists counts.
    private static ReadOnlySequence<byte> ReadContent(ref SequenceReader<byte> reader, WireFormat.WireType kind)
    {
        if (kind == WireFormat.WireType.Varint)
        {
            ReadVarint(ref reader);
        }

        long length = kind switch
        {
            WireFormat.WireType.LengthDelimited => ReadVarint(ref reader),
            WireFormat.WireType.Fixed64 => sizeof(ulong),
            WireFormat.WireType.Fixed32 => sizeof(uint),
            _ => 0,
        };
        reader.TryReadExact((int)Math.Min(length, reader.Remaining), out var content);
        return content;
    }

    // Like a parser, this ignores the upper bits of a tag or a length.
    private static uint ReadVarint(ref SequenceReader<byte> reader)
    {
        uint value = 0;
        for (var shift = 0; reader.TryRead(out var next); shift += 7)
        {
            value |= shift < 32 ? (uint)(next & 0x7f) << shift : 0;
            if (next < 0x80)
            {
                break;
            }
        }

        return value;
    }
}
