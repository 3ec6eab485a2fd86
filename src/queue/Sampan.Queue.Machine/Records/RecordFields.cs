using System.Buffers;

namespace Sampan.Queue.Machine.Records;

/// <summary>
/// The fields of a message in a batch: signed numbers of variable length, and bytes that follow their length. A field
/// that is incomplete causes an <see cref="InvalidDataException"/>.
/// </summary>
internal static class RecordFields
{
    /// <summary>The size of the longest number.</summary>
    public const int NumberBytesMax = 10;

    /// <summary>Removes a number from the start of the bytes.</summary>
    public static long TakeNumber(ref ReadOnlyMemory<byte> rest)
    {
        var bytes = rest.Span;
        ulong value = 0;
        for (var i = 0; i < bytes.Length && i < NumberBytesMax; i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] < 0x80)
            {
                rest = rest[(i + 1)..];
                return (long)(value >> 1) ^ -(long)(value & 1);
            }
        }

        throw Incomplete();
    }

    /// <summary>Removes a length and so many bytes. Returns null for the length -1.</summary>
    public static ReadOnlyMemory<byte>? TakeBytes(ref ReadOnlyMemory<byte> rest)
    {
        var length = TakeNumber(ref rest);
        if (length == -1)
        {
            return null;
        }

        if (length < 0 || length > rest.Length)
        {
            throw Incomplete();
        }

        var taken = rest[..(int)length];
        rest = rest[(int)length..];
        return taken;
    }

    /// <summary>Like <see cref="TakeBytes"/>, for a field that cannot be null.</summary>
    public static ReadOnlyMemory<byte> TakeRequired(ref ReadOnlyMemory<byte> rest) =>
        TakeBytes(ref rest) ?? throw Incomplete();

    /// <summary>Writes a number.</summary>
    public static void Write(IBufferWriter<byte> into, long number)
    {
        var bytes = into.GetSpan(NumberBytesMax);
        var length = 0;
        var rest = (ulong)((number << 1) ^ (number >> 63));
        for (; rest >= 0x80; rest >>= 7)
        {
            bytes[length++] = (byte)((rest & 0x7F) | 0x80);
        }

        bytes[length] = (byte)rest;
        into.Advance(length + 1);
    }

    /// <summary>Writes the length of the bytes, or -1 for null, and the bytes.</summary>
    public static void Write(IBufferWriter<byte> into, ReadOnlyMemory<byte>? bytes)
    {
        Write(into, bytes?.Length ?? -1);
        into.Write(bytes.GetValueOrDefault().Span);
    }

    private static InvalidDataException Incomplete() => new("a message of the batch is incomplete");
}
