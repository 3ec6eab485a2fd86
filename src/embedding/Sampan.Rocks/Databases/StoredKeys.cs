using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Databases;

/// <summary>
/// The keys in the database (docs/internals/disk-format.md): 0 and the key of a record (8), or 1 and a key of the
/// application.
/// </summary>
internal static class StoredKeys
{
    private const byte Record = 0;
    private const byte Data = 1;

    /// <summary>All keys of the application.</summary>
    public static KeyRange AllData => KeyRange.Prefix(OfData([]));

    /// <summary>All records.</summary>
    public static KeyRange AllRecords => KeyRange.Prefix(new[] { Record });

    /// <summary>Encodes a key of the application.</summary>
    public static byte[] OfData(ReadOnlySpan<byte> key) => [Data, .. key];

    /// <summary>Decodes it.</summary>
    public static byte[] DataOf(byte[] stored) => stored[1..];

    /// <summary>Encodes the key of a record.</summary>
    public static byte[] OfRecord(long key)
    {
        var stored = new byte[1 + sizeof(long)];
        stored[0] = Record;
        BinaryPrimitives.WriteInt64BigEndian(stored.AsSpan(1), key);
        return stored;
    }

    /// <summary>Decodes it.</summary>
    public static long RecordOf(byte[] stored) => BinaryPrimitives.ReadInt64BigEndian(stored.AsSpan(1));
}
