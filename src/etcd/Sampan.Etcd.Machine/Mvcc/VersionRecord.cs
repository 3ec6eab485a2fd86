using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Mvcc;

/// <summary>
/// The encoding of a version in both trees, little-endian: mod revision (8), create revision (8), version (8), lease
/// (8), then the user's value. In a tombstone, everything after the mod revision is zero, and there is no value.
/// </summary>
internal static class VersionRecord
{
    /// <summary>The size of the data before the user's value.</summary>
    public const int HeaderBytes = 32;

    /// <summary>Encodes a version.</summary>
    public static byte[] Encode(long modRevision, in KeyVersion of, ReadOnlySpan<byte> value)
    {
        var record = new byte[HeaderBytes + value.Length];
        Write(record, modRevision, of, value);
        return record;
    }

    /// <summary>Encodes a version into memory of the right size.</summary>
    public static void Write(Span<byte> record, long modRevision, in KeyVersion of, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(record, modRevision);
        BinaryPrimitives.WriteInt64LittleEndian(record[8..], of.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(record[16..], of.Version);
        BinaryPrimitives.WriteInt64LittleEndian(record[24..], of.Lease);
        value.CopyTo(record[HeaderBytes..]);
    }

    /// <summary>Encodes a tombstone.</summary>
    public static byte[] Tombstone(long modRevision) => Encode(modRevision, default, []);

    /// <summary>Returns the mod revision.</summary>
    public static long ModRevision(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt64LittleEndian(record);

    /// <summary>Returns the lease.</summary>
    public static long Lease(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadInt64LittleEndian(record[24..]);

    /// <summary>Whether the version is a tombstone.</summary>
    public static bool IsTombstone(ReadOnlySpan<byte> record) =>
        BinaryPrimitives.ReadInt64LittleEndian(record[16..]) == 0;

    /// <summary>Decodes a version of a key.</summary>
    public static KeyVersion Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> record)
    {
        Invariant.Holds(record.Length >= HeaderBytes);
        var header = record.Span;
        return new KeyVersion(
            key,
            record[HeaderBytes..],
            BinaryPrimitives.ReadInt64LittleEndian(header[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(header),
            BinaryPrimitives.ReadInt64LittleEndian(header[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(header[24..]));
    }

    /// <summary>
    /// Whether a record that was read from a snapshot is valid: revisions and version have a possible order.
    /// </summary>
    public static bool IsSound(ReadOnlyMemory<byte> record, long revision)
    {
        if (record.Length < HeaderBytes)
        {
            return false;
        }

        var read = Decode(default, record);
        return read.ModRevision is > 1 && read.ModRevision <= revision
            && (read.IsTombstone
                ? read is { CreateRevision: 0, Lease: 0 } && record.Length == HeaderBytes
                : read.Version > 0 && read.CreateRevision > 1 && read.CreateRevision <= read.ModRevision);
    }
}
