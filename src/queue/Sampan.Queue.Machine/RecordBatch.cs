using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Queue.Machine;

/// <summary>Reads and checks Kafka's record batch of format 2. The getters need only the header.</summary>
internal static class RecordBatch
{
    /// <summary>The size of the header. The messages follow it.</summary>
    public const int HeaderBytes = 61;

    /// <summary>The size of the largest batch in one command: 1 MiB and the header.</summary>
    public const int SizeBytesMax = (1 << 20) + HeaderBytes;

    /// <summary>The size of the largest batch: a value of 64 MiB, and room for its key and its headers.</summary>
    public const int LargeBytesMax = (64 << 20) + (64 << 10);

    /// <summary>The position from which the CRC covers a batch.</summary>
    public const int CheckedFromBytes = 21;

    /// <summary>The leader epoch of all stored batches. It never rises, because no new leader truncates one.</summary>
    public const int LeaderEpoch = 0;

    private const int TransactionFlags = 0x30;

    /// <summary>The offset of the first message.</summary>
    public static long BaseOffset(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch);

    /// <summary>The size of the whole batch, according to its header.</summary>
    public static long SizeBytes(ReadOnlySpan<byte> batch) => 12L + BinaryPrimitives.ReadInt32BigEndian(batch[8..]);

    /// <summary>The CRC-32C in the header.</summary>
    public static uint Crc(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadUInt32BigEndian(batch[17..]);

    /// <summary>The compression of the messages: 0 none, 1 gzip, 2 Snappy, 3 LZ4, 4 Zstandard.</summary>
    public static int Compression(ReadOnlySpan<byte> batch) => batch[22] & 7;

    /// <summary>The timestamp to which the messages add their own differences, in Unix milliseconds.</summary>
    public static long BaseTimestamp(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch[27..]);

    /// <summary>The highest timestamp of the messages, in Unix milliseconds.</summary>
    public static long MaxTimestamp(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch[35..]);

    /// <summary>The ID of the producer; negative if the producer is not idempotent.</summary>
    public static long ProducerId(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt64BigEndian(batch[43..]);

    /// <summary>The epoch of the producer.</summary>
    public static short ProducerEpoch(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt16BigEndian(batch[51..]);

    /// <summary>The producer's number of the first message.</summary>
    public static int BaseSequence(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt32BigEndian(batch[53..]);

    /// <summary>The number of messages.</summary>
    public static int Count(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt32BigEndian(batch[57..]);

    /// <summary>The number of offsets. It differs from that of the messages only in a gap.</summary>
    public static long OffsetCount(ReadOnlySpan<byte> batch) => BinaryPrimitives.ReadInt32BigEndian(batch[23..]) + 1L;

    /// <summary>
    /// Returns a batch with offsets but without messages, timestamps and a producer. Kafka's compaction leaves such
    /// batches, so clients continue after its last offset.
    /// </summary>
    public static byte[] CreateGap(int offsets)
    {
        var batch = new byte[HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), HeaderBytes - 12);
        batch[16] = 2;
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(23), offsets - 1);
        batch.AsSpan(27..57).Fill(0xFF);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Of(batch.AsSpan(CheckedFromBytes)));
        return batch;
    }

    /// <summary>Whether the CRC in the header matches this whole batch.</summary>
    public static bool HasValidCrc(ReadOnlySpan<byte> batch) => Crc32C.Of(batch[CheckedFromBytes..]) == Crc(batch);

    /// <summary>Checks the fields of a stored header that the CRC does not cover.</summary>
    public static bool IsStoredAt(ReadOnlySpan<byte> header, long offset, int sizeBytesMax) =>
        header.Length >= HeaderBytes && BaseOffset(header) == offset
        && SizeBytes(header) >= HeaderBytes && SizeBytes(header) <= Math.Min(sizeBytesMax, LargeBytesMax)
        && BinaryPrimitives.ReadInt32BigEndian(header[12..]) == LeaderEpoch && header[16] == 2;

    /// <summary>Sets the offset of the first message, and the leader epoch. The CRC covers neither.</summary>
    public static void Place(Span<byte> batch, long baseOffset)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset);
        SetLeaderEpoch(batch, LeaderEpoch);
    }

    /// <summary>Sets the leader epoch, which the CRC does not cover.</summary>
    public static void SetLeaderEpoch(Span<byte> batch, int epoch) =>
        BinaryPrimitives.WriteInt32BigEndian(batch[12..], epoch);

    /// <summary>
    /// Checks that the bytes are exactly one batch that a producer may send. Compressed messages are not examined.
    /// </summary>
    public static BatchProblem Check(ReadOnlySpan<byte> batch, int sizeBytesMax = SizeBytesMax)
    {
        var problem = CheckHeaderAndCrc(batch, sizeBytesMax);
        return problem == BatchProblem.None && Compression(batch) == 0 && !HasValidRecords(batch)
            ? BatchProblem.InvalidRecords
            : problem;
    }

    /// <summary>
    /// The part of <see cref="Check"/> on which files and reads rely. The state machine repeats it, so a change of its
    /// results needs a new kind of command.
    /// </summary>
    public static BatchProblem CheckHeaderAndCrc(ReadOnlySpan<byte> batch, int sizeBytesMax = SizeBytesMax)
    {
        if (batch.Length > 16 && batch[16] != 2)
        {
            return BatchProblem.OldFormat;
        }

        if (batch.Length < HeaderBytes || SizeBytes(batch) < HeaderBytes || SizeBytes(batch) > batch.Length)
        {
            return BatchProblem.Corrupt;
        }

        return batch switch
        {
            _ when SizeBytes(batch) > sizeBytesMax => BatchProblem.TooLarge,
            _ when SizeBytes(batch) < batch.Length => BatchProblem.InvalidRecords,
            _ when !HasValidCrc(batch) => BatchProblem.Corrupt,
            _ => CheckFields(batch),
        };
    }

    /// <summary>The part of <see cref="CheckHeaderAndCrc"/> that is possible with the header of an upload.</summary>
    public static bool CanBeginUpload(ReadOnlySpan<byte> header) => header.Length == HeaderBytes && header[16] == 2
        && SizeBytes(header) is > HeaderBytes and <= LargeBytesMax && CheckFields(header) == BatchProblem.None;

    private static BatchProblem CheckFields(ReadOnlySpan<byte> header) => header switch
    {
        _ when (header[22] & TransactionFlags) != 0 => BatchProblem.Transactional,
        _ when Compression(header) > 4 => BatchProblem.UnknownCompression,
        _ when Count(header) < 1 || OffsetCount(header) != Count(header) => BatchProblem.InvalidRecords,
        _ when ProducerId(header) >= 0 && (ProducerEpoch(header) < 0 || BaseSequence(header) < 0) =>
            BatchProblem.InvalidRecords,
        _ => BatchProblem.None,
    };

    private static bool HasValidRecords(ReadOnlySpan<byte> batch)
    {
        var rest = batch[HeaderBytes..];
        var count = Count(batch);
        for (var i = 0; i < count; i++)
        {
            var length = TakeVarint(ref rest);
            if (length < 1 || length > rest.Length || !IsValidRecord(rest[1..(int)length], i))
            {
                return false;
            }

            rest = rest[(int)length..];
        }

        return rest.IsEmpty;
    }

    // A consumer cannot pass a message that it cannot parse, so such a message must not be stored.
    private static bool IsValidRecord(ReadOnlySpan<byte> record, int offsetDelta)
    {
        if (TakeVarint(ref record) == long.MinValue || TakeVarint(ref record) != offsetDelta
            || !TrySkipField(ref record, -1) || !TrySkipField(ref record, -1))
        {
            return false;
        }

        var headers = TakeVarint(ref record);
        while (headers > 0 && TrySkipField(ref record, 0) && TrySkipField(ref record, -1))
        {
            headers--;
        }

        return headers == 0 && record.IsEmpty;
    }

    private static bool TrySkipField(ref ReadOnlySpan<byte> rest, int lengthMin)
    {
        var length = TakeVarint(ref rest);
        if (length < lengthMin || length > rest.Length)
        {
            return false;
        }

        rest = rest[(int)Math.Max(length, 0)..];
        return true;
    }

    // Returns long.MinValue if the number is incomplete.
    private static long TakeVarint(ref ReadOnlySpan<byte> rest)
    {
        ulong value = 0;
        for (var i = 0; i < rest.Length && i < 10; i++)
        {
            value |= (ulong)(rest[i] & 0x7F) << (7 * i);
            if (rest[i] < 0x80)
            {
                rest = rest[(i + 1)..];
                return (long)(value >> 1) ^ -(long)(value & 1);
            }
        }

        return long.MinValue;
    }
}
