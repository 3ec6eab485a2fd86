using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Transport.Wire;

/// <summary>
/// The format of frames, which contain all data between stores: CRC-32C of everything after it (4), length of the
/// payload (4), kind (1), priority class (1), zero (2), payload. A message that is larger than a frame is split into
/// parts.
/// </summary>
internal static class FrameFormat
{
    /// <summary>The size of the header before the payload.</summary>
    public const int HeaderBytes = 12;

    /// <summary>The maximum size of a frame.</summary>
    public const int FrameBytesMax = 256 * 1024;

    /// <summary>The maximum size of a payload.</summary>
    public const int PayloadBytesMax = FrameBytesMax - HeaderBytes;

    /// <summary>Writes the header of a frame whose payload is already in place.</summary>
    public static void Seal(Span<byte> frame, FrameKind kind, byte priority)
    {
        BinaryPrimitives.WriteInt32LittleEndian(frame[4..], frame.Length - HeaderBytes);
        frame[8] = (byte)kind;
        frame[9] = priority;
        frame[10] = 0;
        frame[11] = 0;
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Crc32C.Of(frame[4..]));
    }

    /// <summary>Returns the length of all frames of a message.</summary>
    public static int LengthOfAll(int messageBytes) => messageBytes + (CountOf(messageBytes) * HeaderBytes);

    /// <summary>Writes the frames of a message, or of its beginning, one after the other.</summary>
    public static void Cut(ReadOnlySpan<byte> message, byte priority, Span<byte> into, FrameKind last = FrameKind.Last)
    {
        for (var left = CountOf(message.Length); left > 0; left--)
        {
            var part = message[..Math.Min(PayloadBytesMax, message.Length)];
            var frame = into[..(HeaderBytes + part.Length)];
            part.CopyTo(frame[HeaderBytes..]);
            Seal(frame, left == 1 ? last : FrameKind.Part, priority);
            message = message[part.Length..];
            into = into[frame.Length..];
        }
    }

    /// <summary>Returns the length of a frame from its header.</summary>
    public static int LengthOf(ReadOnlySpan<byte> header) =>
        HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(header[4..]);

    /// <summary>Returns the kind of a frame from its header.</summary>
    public static FrameKind KindOf(ReadOnlySpan<byte> header) => (FrameKind)header[8];

    /// <summary>Returns why a header is invalid; null if it is valid.</summary>
    public static string? Check(ReadOnlySpan<byte> header, int payloadBytesMax)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(header[4..]);
        return length < 0 || length > payloadBytesMax
            ? $"a frame of {(uint)length} bytes; at most {payloadBytesMax} are allowed"
            : header[8] is < (byte)FrameKind.Hello or > (byte)FrameKind.Part ? $"a frame of unknown kind {header[8]}"
            : header[9] >= PriorityClasses.Count ? $"a frame of unknown priority class {header[9]}"
            : header[10] != 0 || header[11] != 0 ? "a frame with unknown flags"
            : null;
    }

    /// <summary>Whether the checksum of a complete frame is correct.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame) == Crc32C.Of(frame[4..]);

    private static int CountOf(int messageBytes) =>
        Math.Max(1, (messageBytes + PayloadBytesMax - 1) / PayloadBytesMax);
}
