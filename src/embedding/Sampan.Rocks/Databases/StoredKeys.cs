using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Databases;

/// <summary>
/// The keys in the database (docs/internals/durable-states.md): 0 and the key of a record (8), or 1 and a key of the
/// application.
/// </summary>
internal static class StoredKeys
{
    private const byte Record = 0;
    private const byte Data = 1;

    /// <summary>All keys of the application.</summary>
    public static KeyRange AllData => KeyRange.Prefix(OfData([]));

    /// <summary>Encodes a key of the application.</summary>
    public static byte[] OfData(ReadOnlySpan<byte> key) => [Data, .. key];

    /// <summary>Decodes it.</summary>
    public static byte[] DataOf(byte[] stored) => stored[1..];

    /// <summary>Encodes the key of a record: big-endian with the sign inverted, so that the order stays.</summary>
    public static byte[] OfRecord(long key)
    {
        var stored = new byte[1 + sizeof(long)];
        stored[0] = Record;
        BinaryPrimitives.WriteInt64BigEndian(stored.AsSpan(1), key ^ long.MinValue);
        return stored;
    }

    /// <summary>Decodes it.</summary>
    public static long RecordOf(byte[] stored) => BinaryPrimitives.ReadInt64BigEndian(stored.AsSpan(1)) ^ long.MinValue;

    /// <summary>The records from a key on.</summary>
    public static KeyRange RecordsFrom(long key) => KeyRange.Between(OfRecord(key), OfData([]));
}
