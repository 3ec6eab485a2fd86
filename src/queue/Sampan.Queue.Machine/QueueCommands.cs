using System.Globalization;
using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine;

/// <summary>Encodes the commands of a queue region, and decodes their results.</summary>
internal static class QueueCommands
{
    /// <summary>The bytes that an append needs for each batch, besides the batch. One more byte is its kind.</summary>
    public const int BatchOverheadBytes = 16;

    /// <summary>The bytes that a delivery needs for each batch, besides the batch.</summary>
    public const int DeliveryOverheadBytes = 32;

    /// <summary>The size of each partition's part of a trim.</summary>
    public const int TrimBytes = 21;

    /// <summary>The size of each <see cref="PartitionResult"/> in a result.</summary>
    public const int ResultBytes = 17;

    /// <summary>The highest offset that a command can set or skip. Later offsets must not overflow.</summary>
    public const long OffsetMax = long.MaxValue / 4;

    /// <summary>In place of a first offset in <see cref="Continue"/>: the partition jumps.</summary>
    public const long ToClock = -1;

    /// <summary>Appends the batches in this order. The command has a copy of them, and a result for each.</summary>
    public static byte[] Append(params ReadOnlySpan<PartitionBatch> batches)
    {
        var length = 1;
        foreach (var batch in batches)
        {
            length += BatchOverheadBytes + batch.Batch.Length;
        }

        var command = GC.AllocateUninitializedArray<byte>(length);
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.Append);
        foreach (var batch in batches)
        {
            writer.Partition(batch.Partition);
            writer.Int32(batch.Batch.Length);
            writer.Raw(batch.Batch.Span);
        }

        return command;
    }

    /// <summary>Like <see cref="Append"/>, for producers that may have sent to a topic that no longer exists.</summary>
    public static byte[] Resume(params ReadOnlySpan<PartitionBatch> batches)
    {
        var command = Append(batches);
        command[0] = (byte)QueueCommandKind.Resume;
        return command;
    }

    /// <summary>Trims partitions. The command has a result for each. An offset below the start is no error.</summary>
    public static byte[] Trim(params ReadOnlySpan<PartitionTrim> trims)
    {
        var command = new byte[1 + (trims.Length * TrimBytes)];
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.Trim);
        foreach (var trim in trims)
        {
            writer.Partition(trim.Partition);
            writer.Int64(trim.Offset);
            writer.Flag(trim.ClosesFile);
        }

        return command;
    }

    /// <summary>Deletes the partitions of a topic, and refuses its ID from then on. See <see cref="EndsOf"/>.</summary>
    public static byte[] Drop(long topic)
    {
        var command = new byte[9];
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.Drop);
        writer.Int64(topic);
        return command;
    }

    /// <summary>
    /// If the source begins at <paramref name="start"/>, appends the batches and trims it to <paramref name="end"/>.
    /// Otherwise nothing changes, and the one result is <see cref="QueueOutcome.OffsetOutOfRange"/>.
    /// </summary>
    public static byte[] Move(PartitionId source, long start, long end, params IReadOnlyList<PartitionBatch> batches)
    {
        var command = new byte[29 + batches.Sum(batch => BatchOverheadBytes + batch.Batch.Length)];
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.Move);
        writer.Partition(source);
        writer.Int64(start);
        writer.Int64(end);
        foreach (var batch in batches)
        {
            writer.Partition(batch.Partition);
            writer.Int32(batch.Batch.Length);
            writer.Raw(batch.Batch.Span);
        }

        return command;
    }

    /// <summary>
    /// Appends each batch, unless it begins below the end offset of the last batch that its target got from this
    /// source. Its result is then <see cref="QueueOutcome.Duplicate"/> with that end offset, and the caller must send
    /// the messages from there on again.
    /// </summary>
    public static byte[] Deliver(PartitionId source, params IReadOnlyList<DeliveredBatch> batches)
    {
        var command = new byte[13 + batches.Sum(batch => DeliveryOverheadBytes + batch.Batch.Length)];
        var writer = new FieldWriter(command);
        writer.Byte((byte)QueueCommandKind.Deliver);
        writer.Partition(source);
        foreach (var batch in batches)
        {
            writer.Partition(batch.Target);
            writer.Int64(batch.StartOffset);
            writer.Int64(batch.EndOffset);
            writer.Int32(batch.Batch.Length);
            writer.Raw(batch.Batch.Span);
        }

        return command;
    }

    /// <summary>
    /// Lets the next message of each partition get the time of the command as its offset, in microseconds, so that new
    /// messages do not get the offsets of lost ones. Until that message arrives, the partition ends where it did. The
    /// result is empty.
    /// </summary>
    /// <param name="lastProducer">Producers up to this ID may continue with any sequence number.</param>
    /// <param name="partitions">Partitions that jump even if the region does not have them yet.</param>
    public static byte[] Jump(long lastProducer, params IEnumerable<PartitionId> partitions) =>
        [.. Encode(QueueCommandKind.Jump, lastProducer, 0), .. EncodePartitions([.. partitions])];

    /// <summary>Like <see cref="Jump"/>, only for those of the partitions that never had a batch or a jump.</summary>
    public static byte[] BeginWithJump(params IEnumerable<PartitionId> partitions) =>
        [(byte)QueueCommandKind.BeginWithJump, .. EncodePartitions([.. partitions])];

    /// <summary>Creates those of the partitions that the region lacks, at these offsets. The result is empty.</summary>
    public static byte[] BeginAt(IEnumerable<(PartitionId Partition, long Offset)> partitions) =>
        [(byte)QueueCommandKind.BeginAt, .. EncodeOffsets([.. partitions])];

    /// <summary>
    /// Follows a loss of messages. The named partitions continue at their ends, and all others jump. The result is
    /// empty.
    /// </summary>
    /// <param name="lastProducer">Producers up to this ID may continue with any sequence number.</param>
    /// <param name="skipped">The number of offsets that the named partitions skip.</param>
    /// <param name="partitions">Each with its offset for <see cref="BeginAt"/>, or <see cref="ToClock"/>.</param>
    public static byte[] Continue(
        long lastProducer, long skipped, IEnumerable<(PartitionId Partition, long Offset)> partitions) =>
        [.. Encode(QueueCommandKind.Continue, lastProducer, skipped), .. EncodeOffsets([.. partitions])];

    /// <summary>Encodes the result of a <see cref="Drop"/> that has deleted partitions with these ends.</summary>
    public static byte[] EncodeEnds(IEnumerable<(PartitionId Partition, long Offset)> ends) =>
        [1, .. EncodeOffsets([.. ends])];

    /// <summary>Decodes the result of <see cref="Drop"/>; null if the topic was dropped before.</summary>
    public static SortedDictionary<PartitionId, long>? EndsOf(ReadOnlySpan<byte> result) =>
        result.IsEmpty ? null : ReadOffsets(ByteReader.OfSpan(result[1..]));

    /// <summary>Reads partitions up to the end.</summary>
    public static SortedSet<PartitionId> ReadPartitions(ref ByteReader reader)
    {
        var listed = new SortedSet<PartitionId>();
        while (reader.HasMore)
        {
            listed.Add(reader.Partition());
        }

        return listed;
    }

    /// <summary>Reads partitions with an offset each, up to the end; null if they are not valid.</summary>
    public static SortedDictionary<PartitionId, long>? ReadOffsets(ByteReader reader)
    {
        var offsets = new SortedDictionary<PartitionId, long>();
        while (reader.HasMore)
        {
            offsets[reader.Partition()] = reader.Int64();
        }

        return reader.IsDamaged || offsets.Values.Any(offset => offset is < ToClock or > OffsetMax) ? null : offsets;
    }

    /// <summary>Forgets a topic's producers whose last batch is older than this time. The result is empty.</summary>
    public static byte[] Forget(long topic, long beforeTicks) => Encode(QueueCommandKind.Forget, topic, beforeTicks);

    /// <summary>Returns the result for the batch or trim at this position of its command.</summary>
    public static PartitionResult ResultAt(ReadOnlySpan<byte> result, int position)
    {
        var reader = ByteReader.OfSpan(result.Slice(position * ResultBytes, ResultBytes));
        return new PartitionResult((QueueOutcome)reader.Byte(), reader.Int64(), reader.Int64());
    }

    /// <summary>
    /// The name of a command for <see cref="MultiRaft.Abstractions.ICommandCatalog"/>: null for the basic commands,
    /// and otherwise a name. Of the named ones, clients can propose only uploads.
    /// </summary>
    public static string? NameOf(ReadOnlySpan<byte> command) => KindOf(command) switch
    {
        >= QueueCommandKind.Append and <= QueueCommandKind.Resume => null,
        var other => string.Create(CultureInfo.InvariantCulture, $"queue-{(int)other}"),
    };

    /// <summary>Returns the kind of a command, which this release may not know.</summary>
    public static QueueCommandKind KindOf(ReadOnlySpan<byte> command) =>
        command.IsEmpty ? QueueCommandKind.None : (QueueCommandKind)command[0];

    private static byte[] Encode(QueueCommandKind kind, long first, long second)
    {
        var command = new byte[17];
        var writer = new FieldWriter(command);
        writer.Byte((byte)kind);
        writer.Int64(first);
        writer.Int64(second);
        return command;
    }

    private static byte[] EncodePartitions(List<PartitionId> partitions)
    {
        var bytes = new byte[partitions.Count * 12];
        var writer = new FieldWriter(bytes);
        foreach (var partition in partitions)
        {
            writer.Partition(partition);
        }

        return bytes;
    }

    private static byte[] EncodeOffsets(List<(PartitionId Partition, long Offset)> offsets)
    {
        var bytes = new byte[offsets.Count * 20];
        var writer = new FieldWriter(bytes);
        foreach (var (partition, offset) in offsets)
        {
            writer.Partition(partition);
            writer.Int64(offset);
        }

        return bytes;
    }
}
