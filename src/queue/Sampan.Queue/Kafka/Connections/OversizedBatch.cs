using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>
/// The first batch of a Produce, if its topic is going to refuse it for its size. The connection discards its messages
/// as they arrive, so they take no memory, and the producer still gets an answer.
/// </summary>
/// <param name="Head">The start of the request, up to a batch that has only its header.</param>
/// <param name="UnreadBytes">The rest of the batch, which the connection has not read yet.</param>
internal readonly record struct OversizedBatch(ReadOnlyMemory<byte> Head, int UnreadBytes)
{
    /// <summary>Looks at the start of a Produce that has this size. Returns null if all of it must be read.</summary>
    public static OversizedBatch? Find(ReadOnlyMemory<byte> start, int sizeBytes, Func<string, int?> findLimit)
    {
        try
        {
            var header = new KafkaReader(start, isFlexible: false);
            var (_, version) = (header.ReadInt16(), header.ReadInt16());
            _ = (header.ReadInt32(), header.ReadClientId());
            var isFlexible = version >= 9;
            var request = new KafkaReader(header.Rest, isFlexible);
            request.SkipTags();
            _ = (version >= 3 ? request.ReadNullableString() : null, request.ReadInt16(), request.ReadInt32());
            var (topics, topic) = (request.ReadLength(), request.ReadString());
            var (partitions, _) = (request.ReadLength(), request.ReadInt32());
            var before = start.Span[..^request.Rest.Length];
            var length = request.ReadLength();
            var batch = request.Rest.Span;
            if (topics < 1 || partitions < 1 || batch.Length < RecordBatch.HeaderBytes
                || length <= Math.Clamp(findLimit(topic) ?? int.MaxValue, batch.Length, RecordBatch.LargeBytesMax)
                || length - batch.Length > sizeBytes - start.Length || RecordBatch.SizeBytes(batch) != length)
            {
                return null;
            }

            ReadOnlySpan<byte> field = isFlexible ? [RecordBatch.HeaderBytes + 1] : [0, 0, 0, RecordBatch.HeaderBytes];
            return new((byte[])[.. before, .. field, .. batch[..RecordBatch.HeaderBytes]], length - batch.Length);
        }
        catch (InvalidDataException)
        {
            // The fields before the batch are unusually long, or the handler is going to refuse them.
            return null;
        }
    }
}
