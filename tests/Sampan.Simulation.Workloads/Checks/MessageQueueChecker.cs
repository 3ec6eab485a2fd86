using System.Buffers;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Format;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Compares a queue region with a model that executes each command when the first replica has applied it. It judges
/// results (I-93, I-94), what consumers read (I-95), and the files of replicas (I-89, I-97).
/// </summary>
internal sealed class MessageQueueChecker(GroupHistory history, DelayChecker delays)
{
    private readonly SortedDictionary<PartitionId, PartitionModel> _partitions = [];
    private readonly HashSet<long> _dropped = [];
    private readonly Dictionary<long, (PartitionId Partition, byte[] Bytes)> _uploads = [];
    private ulong _lastIndex;

    /// <summary>Judges the messages of the compacted partition.</summary>
    public CompactionChecker Compaction { get; } = new(history);

    /// <summary>The model of a partition.</summary>
    public PartitionModel this[PartitionId partition] => _partitions.TryGetValue(partition, out var found)
        ? found
        : _partitions[partition] = new PartitionModel();

    /// <summary>Ends the run.</summary>
    public void Fail(string invariant, string what) => history.Fail(invariant, what);

    /// <summary>A replica has applied a command. <see cref="MachineChecker"/> compares later replicas.</summary>
    public void Applied(Command command, ReadOnlySpan<byte> result)
    {
        var index = command.Position.Index;
        if (index <= _lastIndex)
        {
            return;
        }

        _lastIndex = index;
        var reader = ByteReader.OfSpan(command.Payload.Span);
        var kind = (QueueCommandKind)reader.Byte();
        if (kind is QueueCommandKind.Rewrite or QueueCommandKind.Replace)
        {
            return;
        }

        if (kind is QueueCommandKind.BeginUpload or QueueCommandKind.AddPart)
        {
            Uploaded(index, kind, reader, QueueCommands.ResultAt(result, 0));
            return;
        }

        if (kind == QueueCommandKind.Move)
        {
            Moved(index, reader, QueueCommands.ResultAt(result, 0));
            return;
        }

        // The source of a delivery only serves to find duplicates, which the checker of delays does on its own.
        reader.Raw(kind == QueueCommandKind.Deliver ? 12 : 0);
        for (var i = 0; reader.HasMore; i++)
        {
            switch (kind)
            {
                case QueueCommandKind.Append:
                    Appended(
                        index,
                        reader.Partition(),
                        reader.Raw(reader.Int32()).ToArray(),
                        QueueCommands.ResultAt(result, i));
                    break;
                case QueueCommandKind.Trim:
                    Trimmed(
                        index,
                        new PartitionTrim(reader.Partition(), reader.Int64(), reader.Flag()),
                        QueueCommands.ResultAt(result, i));
                    break;
                case QueueCommandKind.Deliver:
                    var (target, _, _) = (reader.Partition(), reader.Int64(), reader.Int64());
                    Delivered(index, target, reader.Raw(reader.Int32()).ToArray(), QueueCommands.ResultAt(result, i));
                    break;
                default:
                    Dropped(index, reader.Int64());
                    break;
            }
        }
    }

    /// <summary>
    /// Checks that a read from an offset returned the stored batches from there on, and returns the offset after them.
    /// </summary>
    public long Read(string invariant, PartitionId partition, long offset, ReadOnlySpan<byte> bytes)
    {
        if (partition == CompactionChecker.Partition)
        {
            return Compaction.Read(offset, bytes.ToArray());
        }

        // The first batch can begin before the offset, because a trim can end within it.
        var next = bytes.IsEmpty ? offset : Math.Min(offset, RecordBatch.BaseOffset(bytes));
        while (!bytes.IsEmpty)
        {
            var stored = this[partition].Find(next) ?? [];
            if (stored.Length == 0 || !bytes.StartsWith(stored) || next + RecordBatch.Count(stored) <= offset)
            {
                Fail(invariant, $"a read of {partition} from {offset} did not return the batch at offset {next}");
            }

            next += RecordBatch.Count(stored);
            bytes = bytes[stored.Length..];
        }

        return next;
    }

    /// <summary>Checks that a replica has exactly the messages that existed after the entry with this index.</summary>
    public void CheckAll(string invariant, string replica, QueueMachine machine, ulong index)
    {
        var bytes = new ArrayBufferWriter<byte>();
        foreach (var (partition, model) in _partitions)
        {
            var (offset, end) = model.At(index);
            var status = machine.GetStatus(partition);
            if ((status.StartOffset, status.EndOffset) != (offset, end))
            {
                Fail(invariant, $"{replica} has {status} at index {index} instead of the offsets {offset} to {end}");
            }

            var cursor = default(ReadCursor);
            bytes.ResetWrittenCount();
            while (offset < end)
            {
                var read = machine.ReadBatches(partition, offset, 4096, atLeastOne: true, ref cursor, bytes);
                if (read.LengthBytes == 0)
                {
                    Fail(invariant, $"{replica} cannot read offset {offset} of {partition}: {read}");
                }

                offset = Read(invariant, partition, offset, bytes.WrittenSpan[^read.LengthBytes..]);
            }

            if (partition == CompactionChecker.Partition)
            {
                Compaction.CheckAll(replica, bytes.WrittenSpan.ToArray(), status.StartOffset, end);
            }
        }
    }

    private void Appended(ulong index, PartitionId partition, byte[] batch, PartitionResult result)
    {
        var model = this[partition];
        var expected = _dropped.Contains(partition.Topic) ? (QueueOutcome.TopicDropped, -1) : model.Expect(batch);
        if ((result.Outcome, result.Offset) != expected)
        {
            Fail(
                RecordBatch.ProducerId(batch) < 0 ? "I-93" : "I-94",
                $"batch {RecordBatch.BaseSequence(batch)} of producer {RecordBatch.ProducerId(batch)} for {partition} "
                + $"at index {index} got {result} instead of {expected}");
        }

        if (result.Outcome == QueueOutcome.Done)
        {
            model.Append(index, batch);
            if (partition.Topic == DelayChecker.SourceTopic)
            {
                delays.Arrived(batch);
            }
            else if (partition == CompactionChecker.Partition)
            {
                Compaction.Appended(batch);
            }
        }
    }

    // An upload has no effect until its last part, which must have that of an append.
    private void Uploaded(ulong index, QueueCommandKind kind, ByteReader reader, PartitionResult result)
    {
        if (kind == QueueCommandKind.BeginUpload && result.Outcome == QueueOutcome.Incomplete)
        {
            _uploads.Add(result.Offset, (reader.Partition(), reader.Raw(RecordBatch.HeaderBytes).ToArray()));
        }
        else if (kind == QueueCommandKind.AddPart && result.Outcome != QueueOutcome.NoUpload)
        {
            var (id, position) = (reader.Int64(), reader.Int32());
            var (partition, bytes) = _uploads[id];
            bytes = position == bytes.Length ? [.. bytes, .. reader.Raw(reader.Int32())] : bytes;
            _uploads[id] = (partition, bytes);
            if (bytes.Length == RecordBatch.SizeBytes(bytes))
            {
                _uploads.Remove(id);
                Appended(index, partition, bytes, result);
            }
            else if (result != new PartitionResult(QueueOutcome.Incomplete, id, bytes.Length))
            {
                Fail("I-93", $"upload {id} has {bytes.Length} bytes at index {index}, but got {result}");
            }
        }
    }

    private void Moved(ulong index, ByteReader reader, PartitionResult result)
    {
        var (source, start, end) = (reader.Partition(), reader.Int64(), reader.Int64());
        var expected = start == this[source].StartOffset ? QueueOutcome.Done : QueueOutcome.OffsetOutOfRange;
        if (result.Outcome != expected)
        {
            Fail("I-98", $"a move from offset {start} of {source} at index {index} got {result} instead of {expected}");
        }

        if (expected == QueueOutcome.Done)
        {
            this[source].Trim(index, end);
            while (reader.HasMore)
            {
                this[reader.Partition()].Append(index, reader.Raw(reader.Int32()).ToArray());
            }
        }
    }

    private void Delivered(ulong index, PartitionId target, byte[] batch, PartitionResult result)
    {
        if (result.Outcome == QueueOutcome.Done)
        {
            this[target].Append(index, batch);
            delays.Delivered(target, batch);
        }
    }

    private void Trimmed(ulong index, PartitionTrim trim, PartitionResult result)
    {
        var model = this[trim.Partition];
        var expected = _dropped.Contains(trim.Partition.Topic) ? QueueOutcome.TopicDropped
            : trim.Offset > model.EndOffset ? QueueOutcome.OffsetOutOfRange
            : QueueOutcome.Done;
        if (trim.Partition.Topic == DelayChecker.SourceTopic)
        {
            delays.Trimmed(model, model.StartOffset, trim.Offset);
        }

        if (expected == QueueOutcome.Done)
        {
            model.Trim(index, trim.Offset < 0 ? model.EndOffset : trim.Offset);
        }

        if (result.Outcome != expected || (expected == QueueOutcome.Done && result.StartOffset != model.StartOffset))
        {
            Fail("I-93", $"{trim} at index {index} got {result} instead of {expected} and {model.StartOffset}");
        }
    }

    private void Dropped(ulong index, long topic)
    {
        _dropped.Add(topic);
        foreach (var pair in _partitions.Where(pair => pair.Key.Topic == topic))
        {
            pair.Value.Drop(index);
        }
    }
}
