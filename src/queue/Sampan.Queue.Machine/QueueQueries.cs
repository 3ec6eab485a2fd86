using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine;

/// <summary>
/// Encodes the queries that a queue region answers for other stores, and decodes the answers. An empty query has an
/// empty answer. It only waits for the read's index.
/// </summary>
internal static class QueueQueries
{
    /// <summary>The highest limit of a query for batches.</summary>
    public const int BatchBytesMax = 1 << 20;

    private const byte PartitionsKind = 1;
    private const byte BatchesKind = 2;
    private const byte TimestampKind = 8;
    private const byte PartKind = 11;
    private const int StatusBytes = 44;
    private const int ReadBytes = 25;

    // In a list of partitions, a row with this size is a gap of the partition before it.
    private const long SizeOfGap = -1;

    /// <summary>Asks for the partitions of a topic that have had a batch; with -1, for those of all topics.</summary>
    public static byte[] Partitions(long topic)
    {
        var query = new byte[9];
        var writer = new FieldWriter(query);
        writer.Byte(PartitionsKind);
        writer.Int64(topic);
        return query;
    }

    /// <summary>Asks for the result of <see cref="QueueMachine.FindTimestamp"/>.</summary>
    public static byte[] Timestamp(PartitionId partition, long timestamp, long fromOffset)
    {
        var query = new byte[29];
        var writer = new FieldWriter(query);
        writer.Byte(TimestampKind);
        writer.Partition(partition);
        writer.Int64(timestamp);
        writer.Int64(fromOffset);
        return query;
    }

    /// <summary>Decodes the answer to <see cref="Timestamp"/>.</summary>
    public static long ParseOffset(ReadOnlySpan<byte> answer) => BinaryPrimitives.ReadInt64LittleEndian(answer);

    /// <summary>Decodes the answer to <see cref="Partitions"/>.</summary>
    public static PartitionStatus[] ParsePartitions(ReadOnlySpan<byte> answer)
    {
        var reader = ByteReader.OfSpan(answer);
        var statuses = new List<PartitionStatus>(answer.Length / StatusBytes);
        for (var left = answer.Length / StatusBytes; left > 0; left--)
        {
            var row = new PartitionStatus(
                reader.Partition(), reader.Int64(), reader.Int64(), reader.Int64(), reader.Int64());
            if (row.SizeBytes == SizeOfGap && statuses is [.., var last])
            {
                statuses[^1] = last with { Gaps = [.. last.Gaps ?? [], (row.StartOffset, row.EndOffset)] };
            }
            else
            {
                statuses.Add(row);
            }
        }

        return reader.IsComplete
            ? [.. statuses]
            : throw new InvalidDataException("the answer is no list of partitions");
    }

    /// <summary>Asks for batches as <see cref="QueueMachine.ReadBatches"/> does, and for at least one.</summary>
    /// <remarks>If the first batch is a large one, the answer has none. <see cref="Part"/> returns it.</remarks>
    public static byte[] Batches(PartitionId partition, long offset, int maxBytes)
    {
        var query = new byte[25];
        var writer = new FieldWriter(query);
        writer.Byte(BatchesKind);
        writer.Partition(partition);
        writer.Int64(offset);
        writer.Int32(maxBytes);
        return query;
    }

    /// <summary>Asks for the next bytes of the batch with an offset. The answer is empty if there are none.</summary>
    public static byte[] Part(PartitionId partition, long offset, int fromBytes) =>
        [PartKind, .. Batches(partition, offset, fromBytes).AsSpan(1)];

    /// <summary>Decodes the answer to <see cref="Batches"/>.</summary>
    public static BatchRead ParseBatches(ReadOnlyMemory<byte> answer, out ReadOnlyMemory<byte> batches)
    {
        if (answer.Length < ReadBytes)
        {
            throw new InvalidDataException("the answer is not that of a query for batches");
        }

        batches = answer[..^ReadBytes];
        var reader = ByteReader.OfSpan(answer.Span[^ReadBytes..]);
        return new((QueueOutcome)reader.Byte(), batches.Length, reader.Int64(), reader.Int64(), reader.Int64());
    }

    /// <summary>Answers a query. Throws <see cref="InvalidDataException"/> if it is not valid.</summary>
    public static ReadOnlyMemory<byte> Answer(QueueMachine machine, ReadOnlySpan<byte> query)
    {
        var reader = ByteReader.OfSpan(query);
        return (reader.Byte(), query.Length) switch
        {
            (_, 0) => ReadOnlyMemory<byte>.Empty,
            (TimestampKind, 29) => Encode(machine.FindTimestamp(reader.Partition(), reader.Int64(), reader.Int64())),
            (SavedPartitions.QueryKind, _) => SavedPartitions.Answer(machine.State, reader),
            (PartitionsKind, 9) => AnswerPartitions(machine, reader.Int64()),
            (BatchesKind, 25) => AnswerBatches(machine, reader.Partition(), reader.Int64(), reader.Int32()),
            (PartKind, 25) => AnswerPart(machine, reader.Partition(), reader.Int64(), reader.Int32()),
            _ => throw new InvalidDataException("a queue region does not know this query"),
        };
    }

    private static byte[] Encode(long offset)
    {
        var answer = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(answer, offset);
        return answer;
    }

    private static byte[] AnswerPartitions(QueueMachine machine, long topic)
    {
        var statuses = machine.GetPartitions().Where(status => topic < 0 || status.Partition.Topic == topic)
            .SelectMany(status => (status.Gaps ?? [])
                .Select(gap => new PartitionStatus(status.Partition, gap.StartOffset, gap.EndOffset, SizeOfGap, -1))
                .Prepend(status))
            .ToArray();
        var answer = new byte[statuses.Length * StatusBytes];
        var writer = new FieldWriter(answer);
        foreach (var status in statuses)
        {
            writer.Partition(status.Partition);
            writer.Int64(status.StartOffset);
            writer.Int64(status.EndOffset);
            writer.Int64(status.SizeBytes);
            writer.Int64(status.MaxTimestamp);
        }

        Invariant.Holds(writer.IsComplete);
        return answer;
    }

    private static ReadOnlyMemory<byte> AnswerPart(QueueMachine machine, PartitionId id, long offset, int fromBytes)
    {
        var answer = new ArrayBufferWriter<byte>();
        machine.ReadPart(id, offset, fromBytes, BatchBytesMax, answer);
        return answer.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> AnswerBatches(QueueMachine machine, PartitionId id, long offset, int maxBytes)
    {
        var answer = new ArrayBufferWriter<byte>();
        var cursor = default(ReadCursor);
        maxBytes = Math.Clamp(maxBytes, RecordBatch.HeaderBytes, BatchBytesMax);
        BatchRead read;
        do
        {
            read = machine.ReadBatches(id, offset, maxBytes, atLeastOne: false, ref cursor, answer);
            maxBytes = read.OmittedBytes;
        }
        while (maxBytes is > 0 and <= RecordBatch.SizeBytesMax);

        var writer = new FieldWriter(answer.GetSpan(ReadBytes));
        writer.Byte((byte)read.Outcome);
        writer.Int64(read.NextOffset);
        writer.Int64(read.StartOffset);
        writer.Int64(read.EndOffset);
        answer.Advance(ReadBytes);
        return answer.WrittenMemory;
    }
}
