using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Queue.Machine.Tests.Fixture;

/// <summary>A batch as a producer sends it.</summary>
internal readonly record struct TestBatch(int Count, int ValueBytes = 10, long Timestamp = 1000)
{
    public (long Id, short Epoch, int Sequence)? Producer { get; init; }

    /// <summary>Corrects the CRC after a change.</summary>
    public static byte[] Seal(byte[] batch)
    {
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Of(batch.AsSpan(21)));
        return batch;
    }

    public byte[] Encode()
    {
        List<byte> bytes = [.. new byte[RecordBatch.HeaderBytes]];
        for (var i = 0; i < Count; i++)
        {
            var value = Enumerable.Repeat((byte)(Timestamp + i), ValueBytes);
            byte[] record = [0, 0, .. Varint(i), .. Varint(-1), .. Varint(ValueBytes), .. value, 0];
            bytes.AddRange([.. Varint(record.Length), .. record]);
        }

        var batch = bytes.ToArray();
        var (id, epoch, sequence) = Producer ?? (-1, -1, -1);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        batch[16] = 2;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(23), Count - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(27), Timestamp);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(35), Timestamp);
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), id);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), epoch);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), sequence);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(57), Count);
        return Seal(batch);
    }

    /// <summary>The bytes that a consumer must get if the batch has this offset.</summary>
    public byte[] StoredAt(long offset)
    {
        var batch = Encode();
        BinaryPrimitives.WriteInt64BigEndian(batch, offset);
        batch.AsSpan(12, 4).Clear();
        return batch;
    }

    private static IEnumerable<byte> Varint(int value)
    {
        var rest = (uint)((value << 1) ^ (value >> 31));
        for (; rest >= 0x80; rest >>= 7)
        {
            yield return (byte)(rest | 0x80);
        }

        yield return (byte)rest;
    }
}
