using System.Buffers.Binary;

namespace Sampan.Regions.Protocol;

/// <summary>The value of a key, as it is in the storage.</summary>
/// <param name="Revision">The revision of its last write; 0 if the key is absent.</param>
/// <param name="Value">The value.</param>
/// <param name="ExpiresTicks">The time of the log from which the key is absent; 0 for never.</param>
internal readonly record struct StoredValue(ulong Revision, ReadOnlyMemory<byte> Value, long ExpiresTicks = 0)
{
    private const int FieldBytes = 8;
    private const ulong ExpiresBit = 1UL << 63;

    /// <summary>Whether the key is absent at this time of the log.</summary>
    public bool HasExpired(long timeTicks) => ExpiresTicks != 0 && ExpiresTicks <= timeTicks;

    /// <summary>Encodes it: revision (8), the expiry time (8) if the revision has its highest bit, value.</summary>
    public byte[] Encode()
    {
        var header = ExpiresTicks == 0 ? FieldBytes : 2 * FieldBytes;
        var bytes = new byte[header + Value.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, ExpiresTicks == 0 ? Revision : Revision | ExpiresBit);
        if (ExpiresTicks != 0)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(FieldBytes), ExpiresTicks);
        }

        Value.CopyTo(bytes.AsMemory(header));
        return bytes;
    }

    /// <summary>Whether <see cref="Decode"/> can read these bytes.</summary>
    public static bool IsComplete(ReadOnlySpan<byte> bytes) => bytes.Length >= 2 * FieldBytes
        || (BinaryPrimitives.TryReadUInt64LittleEndian(bytes, out var revision) && revision < ExpiresBit);

    /// <summary>Decodes what <see cref="Encode"/> returned.</summary>
    public static StoredValue Decode(ReadOnlyMemory<byte> bytes) =>
        BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span) is var revision && revision < ExpiresBit
            ? new(revision, bytes[FieldBytes..])
            : new(
                revision - ExpiresBit,
                bytes[(2 * FieldBytes)..],
                BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[FieldBytes..]));
}
