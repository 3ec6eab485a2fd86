using System.Buffers;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Earlier;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

/// <summary>
/// Applies commands to the state and the files. Bytes are written before the state names them, so a concurrent read
/// never sees a part of a batch. Nothing is synced here.
/// </summary>
internal sealed partial class CommandApplier
{
    // From this size on, a second system call costs less than a copy of the batch.
    private const int CopiedBytesMax = 64 * 1024;

    // From this size on, joining two CRCs costs less than a second pass over the batch.
    private const int JoinedBytesMin = 4096;

    private readonly QueueState _state;
    private readonly RegionFolder _folder;
    private readonly QueueOptions _options;
    private readonly QueueCheckpoints _checkpoints;
    private readonly GapCommands _gaps;

    /// <summary>Creates the applier of a region.</summary>
    public CommandApplier(QueueState state, RegionFolder folder, QueueOptions options, QueueCheckpoints checkpoints)
    {
        _state = state;
        _folder = folder;
        _options = options;
        _checkpoints = checkpoints;
        _gaps = new GapCommands(state, this);
    }

    /// <summary>The partitions that commands have changed, possibly with repetitions. The caller clears it.</summary>
    public List<PartitionId> Changed { get; } = [];

    /// <summary>Applies a command. One that is not well formed changes no partition and has an empty result.</summary>
    public byte[] Apply(in Command command, bool isResultWanted)
    {
        ExpireProducers(command.TimeTicks);
        ExpireUploads(command.TimeTicks);
        ContinueAfterRestore(command.TimeTicks);
        var payload = command.Payload.Span;
        var kind = QueueCommands.KindOf(payload);
        var reader = ByteReader.OfSpan(payload.IsEmpty ? payload : payload[1..]);
        var ticks = command.TimeTicks;
        if (kind is QueueCommandKind.Skip or QueueCommandKind.SkipToClock or QueueCommandKind.BeginAtClock)
        {
            _gaps.Apply(kind, reader, ticks);
            return [];
        }

        return kind switch
        {
            QueueCommandKind.Move => Move(reader, ticks),
            QueueCommandKind.Deliver => Deliver(reader, ticks),
            QueueCommandKind.Jump => Jump(reader, ticks),
            QueueCommandKind.BeginWithJump => BeginWithJump(reader, ticks),
            QueueCommandKind.Forget => Forget(reader),
            QueueCommandKind.BeginAt => BeginAt(reader),
            QueueCommandKind.Continue => Continue(reader, ticks),
            QueueCommandKind.Rewrite or QueueCommandKind.Replace => Compact(kind, reader),
            QueueCommandKind.BeginUpload => Encode(BeginUpload(reader, ticks)),
            QueueCommandKind.AddPart => Encode(AddPart(reader, ticks)),
            _ => ApplyParts(kind, reader, ticks, isResultWanted),
        };
    }

    // These commands have one part for each of their partitions.
    private byte[] ApplyParts(QueueCommandKind kind, ByteReader reader, long ticks, bool isResultWanted)
    {
        var resumes = kind == QueueCommandKind.Resume;
        kind = resumes ? QueueCommandKind.Append : kind;
        if (CountParts(kind, reader) is not { } count)
        {
            return [];
        }

        if (kind == QueueCommandKind.Drop)
        {
            return Drop(reader.Int64());
        }

        var results = isResultWanted ? new byte[count * QueueCommands.ResultBytes] : [];
        var writer = new FieldWriter(results);
        while (reader.HasMore)
        {
            var id = reader.Partition();
            var result = kind == QueueCommandKind.Append
                ? Append(id, reader.Raw(reader.Int32()), ticks, resumes)
                : Trim(id, reader.Int64(), reader.Flag());
            if (isResultWanted)
            {
                writer.Byte((byte)result.Outcome);
                writer.Int64(result.Offset);
                writer.Int64(result.StartOffset);
            }
        }

        return results;
    }

    private static int? CountParts(QueueCommandKind kind, ByteReader reader)
    {
        if (kind is not (QueueCommandKind.Append or QueueCommandKind.Trim or QueueCommandKind.Drop))
        {
            // Skipping the command would make this replica differ from those of a later release.
            throw new InvalidDataException($"this release does not know the command {(int)kind} of a queue region");
        }

        var count = 0;
        for (; reader.HasMore; count++)
        {
            reader.Raw(kind == QueueCommandKind.Drop ? 8 : 12);
            reader.Raw(kind == QueueCommandKind.Append ? reader.Int32() : kind == QueueCommandKind.Trim ? 9 : 0);
        }

        return reader.IsDamaged || (kind == QueueCommandKind.Drop && count != 1) ? null : count;
    }

    private PartitionResult Append(PartitionId id, ReadOnlySpan<byte> batch, long timeTicks, bool resumes = false)
    {
        // Any client of the service Groups can propose a command. A wrong CRC would later count as damage everywhere.
        if (!id.IsValid || RecordBatch.CheckHeaderAndCrc(batch) != BatchProblem.None)
        {
            return new PartitionResult(QueueOutcome.Invalid, -1, -1);
        }

        if (!_state.Partitions.TryGetValue(id, out var partition) && _state.DroppedTopics.Contains(id.Topic))
        {
            return new PartitionResult(QueueOutcome.TopicDropped, -1, -1);
        }

        partition ??= new Partition(id);
        var outcome = partition.Producers.Check(batch, resumes, out var offset);
        if (outcome == QueueOutcome.Done)
        {
            offset = partition.NextOffset;
            Store(partition, batch, timeTicks);
            AddProducer(partition, batch, offset, timeTicks);
        }

        return new PartitionResult(outcome, offset, partition.StartOffset);
    }

    private void AddProducer(Partition partition, ReadOnlySpan<byte> header, long offset, long timeTicks)
    {
        lock (_state.Gate)
        {
            var before = partition.Producers.Count;
            partition.Producers.Add(header, offset, timeTicks, _options.ProducersMax);
            _state.Producers.Add(partition.Id.Topic, partition.Producers.Count - before);
        }
    }

    private void Store(Partition partition, ReadOnlySpan<byte> batch, long timeTicks, long skipped = 0)
    {
        var offset = partition.NextOffset + skipped;
        var file = partition.OpenFile ?? new PartitionFile(partition.Id, offset, timeTicks);
        var crc = Write(file, batch, offset);
        lock (_state.Gate)
        {
            if (file.LengthBytes == 0)
            {
                partition.Files.Add(file);
                _state.Partitions[partition.Id] = partition;
            }

            file.Add(batch, offset, timeTicks, crc, _options.IndexIntervalBytes);
            partition.EndOffset = file.EndOffset;
        }

        MarkChanged(partition);
        if (file.BatchBytes >= _options.FileBytes)
        {
            Close(file);
        }
    }

    // Writes a batch with its offset, and returns the file's new CRC. The log's bytes are shared, so they stay as is.
    private uint Write(PartitionFile file, ReadOnlySpan<byte> batch, long offset)
    {
        var copiedBytes = batch.Length <= CopiedBytesMax ? batch.Length : RecordBatch.HeaderBytes;
        var buffer = ArrayPool<byte>.Shared.Rent(copiedBytes);
        var copy = buffer.AsSpan(0, copiedBytes);
        batch[..copiedBytes].CopyTo(copy);
        RecordBatch.Place(copy, offset);
        _folder.WriteOrWait(file.Name, file.LengthBytes, copy);
        if (copiedBytes < batch.Length)
        {
            _folder.WriteOrWait(file.Name, file.LengthBytes + copiedBytes, batch[copiedBytes..]);
        }

        const int From = RecordBatch.CheckedFromBytes;
        var crc = batch.Length < JoinedBytesMin
            ? Crc32C.Append(file.Crc, copy)
            : Crc32C.Join(Crc32C.Append(file.Crc, copy[..From]), RecordBatch.Crc(batch), batch.Length - From);
        ArrayPool<byte>.Shared.Return(buffer);
        return crc;
    }

    private void Close(PartitionFile file)
    {
        Invariant.Holds(file.Index is not null);
        var trailer = FileIndex.EncodeTrailer(file.Index);
        _folder.WriteOrWait(file.Name, file.LengthBytes, trailer);
        lock (_state.Gate)
        {
            file.Close(trailer);
        }
    }

    private PartitionResult Trim(PartitionId id, long offset, bool closesFile)
    {
        if (_state.DroppedTopics.Contains(id.Topic))
        {
            return new PartitionResult(QueueOutcome.TopicDropped, -1, -1);
        }

        var partition = _state.Partitions.GetValueOrDefault(id);
        var end = partition?.EndOffset ?? 0;
        if (offset < -1 || offset > end)
        {
            return new PartitionResult(QueueOutcome.OffsetOutOfRange, -1, partition?.StartOffset ?? 0);
        }

        if (partition is not null)
        {
            var start = offset < 0 ? end : Math.Max(partition.StartOffset, offset);
            var obsolete = partition.Files.GetRange(0, partition.FindFile(start));
            lock (_state.Gate)
            {
                partition.StartOffset = start;
                partition.Files.RemoveRange(0, obsolete.Count);
            }

            _checkpoints.AddObsolete(obsolete);
            MarkChanged(partition);
            if (closesFile && partition.OpenFile is { } open)
            {
                Close(open);
            }
        }

        return new PartitionResult(QueueOutcome.Done, -1, partition?.StartOffset ?? 0);
    }

    private byte[] Drop(long topic)
    {
        if (_state.DroppedTopics.Contains(topic))
        {
            return [];
        }

        var dropped = _state.Sorted().Where(partition => partition.Id.Topic == topic).ToList();
        lock (_state.Gate)
        {
            _state.DroppedTopics.Add(topic);
            dropped.ForEach(partition => _state.Partitions.Remove(partition.Id));
            _state.Producers.Recount();
        }

        foreach (var partition in dropped)
        {
            _checkpoints.AddObsolete([.. partition.AllFiles]);
            Changed.Add(partition.Id);
        }

        return QueueCommands.EncodeEnds(dropped.Select(partition => (partition.Id, partition.NextOffset)));
    }

    private void ExpireProducers(long timeTicks)
    {
        if (timeTicks < _state.NextExpiryTicks)
        {
            return;
        }

        _state.NextExpiryTicks = timeTicks + (_options.ProducerLifetime.Ticks / 24);
        Expire(_state.Partitions.Values, timeTicks - _options.ProducerLifetime.Ticks);
    }

    private byte[] Forget(ByteReader reader)
    {
        var (topic, beforeTicks) = (reader.Int64(), reader.Int64());
        if (reader.IsComplete)
        {
            Expire(_state.Partitions.Values.Where(partition => partition.Id.Topic == topic), beforeTicks);
        }

        return [];
    }

    private void Expire(IEnumerable<Partition> partitions, long beforeTicks)
    {
        foreach (var partition in partitions)
        {
            bool isChanged;
            lock (_state.Gate)
            {
                var before = partition.Producers.Count;
                isChanged = partition.Producers.MaybeExpire(beforeTicks);
                _state.Producers.Add(partition.Id.Topic, partition.Producers.Count - before);
            }

            if (isChanged)
            {
                MarkChanged(partition);
            }
        }
    }

    private void MarkChanged(Partition partition)
    {
        if (!partition.IsChanged)
        {
            _checkpoints.AddPartition();
        }

        partition.MarkChanged();
        if (Changed is not [.., var last] || last != partition.Id)
        {
            Changed.Add(partition.Id);
        }
    }
}
