using System.Buffers.Binary;

namespace Sampan.Queue.Machine.Records;

/// <summary>Reads the messages of batches that have passed <see cref="RecordBatch.Check"/>.</summary>
internal static class BatchParser
{
    /// <summary>The position of the byte with the compression and <see cref="AppendTimeFlag"/>.</summary>
    public const int FlagsPosition = 22;

    /// <summary>Says that a server set the batch's highest timestamp, and that all messages have this one.</summary>
    public const byte AppendTimeFlag = 8;

    private const int LastOffsetDeltaPosition = 23;
    private const int CountPosition = 57;

    /// <summary>Separates whole batches that follow each other, as a read of a partition returns them.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> batches)
    {
        while (!batches.IsEmpty)
        {
            var size = (int)RecordBatch.SizeBytes(batches.Span);
            yield return batches[..size];
            batches = batches[size..];
        }
    }

    /// <summary>Returns the offset of the next batch. A batch that only skips offsets has no messages.</summary>
    public static long EndOffset(ReadOnlySpan<byte> batch) =>
        RecordBatch.BaseOffset(batch) + BinaryPrimitives.ReadInt32BigEndian(batch[LastOffsetDeltaPosition..]) + 1;

    /// <summary>
    /// Returns the messages of one batch. The check of a batch does not examine compressed messages, so the enumeration
    /// throws an <see cref="InvalidDataException"/> if they are damaged.
    /// </summary>
    public static IEnumerable<BatchMessage> Read(ReadOnlyMemory<byte> batch, Decompressor expand)
    {
        var rest = expand(RecordBatch.Compression(batch.Span), batch[RecordBatch.HeaderBytes..]);
        var count = BinaryPrimitives.ReadInt32BigEndian(batch.Span[CountPosition..]);
        var lastDelta = -1L;
        for (var left = count; left > 0; left--)
        {
            yield return Parse(batch.Span, RecordFields.TakeRequired(ref rest), left, ref lastDelta);
        }

        if (!rest.IsEmpty)
        {
            throw new InvalidDataException("the batch has more messages than its header says");
        }
    }

    // After a compaction, a batch has more offsets than messages.
    private static BatchMessage Parse(
        ReadOnlySpan<byte> batch, ReadOnlyMemory<byte> record, int left, ref long lastDelta)
    {
        // The first byte has no meaning yet.
        var rest = record[Math.Min(1, record.Length)..];
        var timestamp = unchecked(RecordBatch.BaseTimestamp(batch) + RecordFields.TakeNumber(ref rest));
        var offsetDelta = RecordFields.TakeNumber(ref rest);
        var (key, value) = (RecordFields.TakeBytes(ref rest), RecordFields.TakeBytes(ref rest));
        var count = RecordFields.TakeNumber(ref rest);
        var message = new BatchMessage(
            unchecked(RecordBatch.BaseOffset(batch) + offsetDelta),
            (batch[FlagsPosition] & AppendTimeFlag) == 0 ? timestamp : RecordBatch.MaxTimestamp(batch),
            key,
            value,
            int.CreateSaturating(count),
            rest);
        var isInOrder = offsetDelta > lastDelta && offsetDelta <= RecordBatch.OffsetCount(batch) - left;
        lastDelta = offsetDelta;
        return isInOrder && (rest.IsEmpty ? 0 : message.GetHeaders().Count()) == count
            ? message
            : throw new InvalidDataException("a message of the batch has a wrong offset or number of headers");
    }
}
