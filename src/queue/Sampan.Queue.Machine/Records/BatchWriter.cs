using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Queue.Machine.Records;

/// <summary>Writes the batches that the cluster itself appends: without compression, and without a producer.</summary>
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
            record.ResetWrittenCount();
            record.Write<byte>([0]);
            RecordFields.Write(record, unchecked(messages[i].Timestamp - baseTimestamp));
            RecordFields.Write(record, i);
            RecordFields.Write(record, messages[i].Key);
            RecordFields.Write(record, messages[i].Value);
            RecordFields.Write(record, messages[i].HeaderCount);
            record.Write(messages[i].HeaderBytes.Span);
            RecordFields.Write(records, record.WrittenMemory);
        }

        var bytes = new byte[RecordBatch.HeaderBytes + records.WrittenCount];
        var batch = bytes.AsSpan();
        RecordBatch.Place(batch, 0);
        BinaryPrimitives.WriteInt32BigEndian(batch[8..], batch.Length - 12);
        batch[16] = 2;
        BinaryPrimitives.WriteInt32BigEndian(batch[23..], messages.Count - 1);
        BinaryPrimitives.WriteInt64BigEndian(batch[27..], baseTimestamp);

        // The producer's ID, epoch and sequence number are -1.
        batch[43..57].Fill(0xFF);
        BinaryPrimitives.WriteInt32BigEndian(batch[57..], messages.Count);
        records.WrittenSpan.CopyTo(batch[RecordBatch.HeaderBytes..]);
        Seal(batch, messages.Max(message => message.Timestamp));
        return bytes;
    }

    /// <summary>Returns a copy of a batch in which all messages have this timestamp, Kafka's append time.</summary>
    public static byte[] WithAppendTime(ReadOnlySpan<byte> batch, long timestamp)
    {
        var copy = batch.ToArray();
        copy[BatchParser.FlagsPosition] |= BatchParser.AppendTimeFlag;
        Seal(copy, timestamp);
        return copy;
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
