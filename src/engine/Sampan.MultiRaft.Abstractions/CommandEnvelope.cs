using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// The payload of a command entry: its origin (store 8, boot ID 8, sequence number 8, little-endian), then the command.
/// With the origin, the store that received the request finds it again when the entry is applied there, regardless of
/// leader changes.
/// </summary>
internal static class CommandEnvelope
{
    /// <summary>The size of the header before the command.</summary>
    public const int HeaderBytes = 24;

    /// <summary>Writes the header and copies the command after it.</summary>
    public static void Write(Span<byte> into, Origin origin, ReadOnlySpan<byte> command)
    {
        Invariant.Holds(into.Length == HeaderBytes + command.Length);
        WriteHeader(into, origin);
        command.CopyTo(into[HeaderBytes..]);
    }

    /// <summary>Writes the header of a payload that already contains its command.</summary>
    public static void WriteHeader(Span<byte> into, Origin origin)
    {
        Invariant.Holds(into.Length >= HeaderBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(into, origin.Store.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(into[8..], origin.Boot.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(into[16..], origin.Sequence);
    }

    /// <summary>Reads the header.</summary>
    public static Origin OriginOf(ReadOnlySpan<byte> payload)
    {
        Invariant.Holds(payload.Length >= HeaderBytes);
        return new Origin(
            new StoreId(BinaryPrimitives.ReadUInt64LittleEndian(payload)),
            new BootId(BinaryPrimitives.ReadUInt64LittleEndian(payload[8..])),
            BinaryPrimitives.ReadUInt64LittleEndian(payload[16..]));
    }

    /// <summary>Returns the command.</summary>
    public static ReadOnlyMemory<byte> CommandOf(ReadOnlyMemory<byte> payload) => payload[HeaderBytes..];
}
