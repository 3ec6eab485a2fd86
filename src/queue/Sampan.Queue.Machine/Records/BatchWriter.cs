using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Queue.Machine.Records;

/// <summary>Writes the batches that the cluster itself stores. They have no producer.</summary>
internal static class BatchWriter
{
    /// <summary>The highest sum of <see cref="BatchMessage.SizeBytes"/> that always fits into one batch.</summary>
    public const int MessageBytesMax = RecordBatch.SizeBytesMax - RecordBatch.HeaderBytes;

    /// <summary>Returns a batch with these messages, at least one. They keep their timestamps.</summary>
    public static byte[] Write(IReadOnlyList<BatchMessage> messages, long baseTimestamp)
    {
        var (records, record) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        for (var i = 0; i < messages.Count; i++)
        {
            RecordFields.Write(records, Encode(messages[i], i, baseTimestamp, record));
        }

        var timestamps = (baseTimestamp, messages.Max(message => message.Timestamp));
        return Wrap(records.WrittenSpan, messages.Count, messages.Count, timestamps, flags: 0);
    }

    /// <summary>Encodes a message without its length. The result is valid until the buffer is used again.</summary>
    public static ReadOnlyMemory<byte> Encode(
        in BatchMessage message, long offsetDelta, long baseTimestamp, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        buffer.GetSpan(message.SizeBytes + RecordFields.NumberBytesMax)[0] = 0;
        buffer.Advance(1);
        RecordFields.Write(buffer, unchecked(message.Timestamp - baseTimestamp));
        RecordFields.Write(buffer, offsetDelta);
        RecordFields.Write(buffer, message.Key);
        RecordFields.Write(buffer, message.Value);
        RecordFields.Write(buffer, message.HeaderCount);
        buffer.Write(message.HeaderBytes.Span);
        return buffer.WrittenMemory;
    }

    /// <summary>Returns a batch with these encoded messages, which are compressed if the flags say so.</summary>
    public static byte[] Wrap(
        ReadOnlySpan<byte> records, int count, int offsets, (long Base, long Max) timestamps, int flags)
    {
        var bytes = new byte[RecordBatch.HeaderBytes + records.Length];
        var batch = bytes.AsSpan();
        RecordBatch.Place(batch, 0);
        BinaryPrimitives.WriteInt32BigEndian(batch[8..], batch.Length - 12);
        (batch[16], batch[BatchParser.FlagsPosition]) = (2, (byte)flags);
        BinaryPrimitives.WriteInt32BigEndian(batch[23..], offsets - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch[27..], timestamps.Base);

        // The producer's ID, epoch and sequence number are -1.
        batch[43..57].Fill(0xFF);
        BinaryPrimitives.WriteInt32BigEndian(batch[57..], count);
        records.CopyTo(batch[RecordBatch.HeaderBytes..]);
        Seal(batch, timestamps.Max);
        return bytes;
    }

    /// <summary>Returns a copy of a batch in which all messages have this timestamp, Kafka's append time.</summary>
    public static byte[] WithAppendTime(ReadOnlySpan<byte> batch, long timestamp)
    {
        var copy = batch.ToArray();
        SetAppendTime(copy, timestamp);
        return copy;
    }

    /// <summary>Like <see cref="WithAppendTime"/>, without a copy.</summary>
    public static void SetAppendTime(Span<byte> batch, long timestamp)
    {
        batch[BatchParser.FlagsPosition] |= BatchParser.AppendTimeFlag;
        Seal(batch, timestamp);
    }

    /// <summary>Returns a copy of a batch whose header has this highest timestamp.</summary>
    public static byte[] WithMaxTimestamp(ReadOnlySpan<byte> batch, long timestamp)
    {
        var copy = batch.ToArray();
        Seal(copy, timestamp);
        return copy;
    }

    private static void Seal(Span<byte> batch, long maxTimestamp)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch[35..], maxTimestamp);
        BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Of(batch[RecordBatch.CheckedFromBytes..]));
    }
}
