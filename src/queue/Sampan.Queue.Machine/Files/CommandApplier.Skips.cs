using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

// After a restore or a lost majority, clients can know offsets and sequence numbers that this replica has never seen.
internal sealed partial class CommandApplier
{
    private static SortedSet<PartitionId> ReadPartitions(ref ByteReader reader)
    {
        var listed = new SortedSet<PartitionId>();
        while (reader.HasMore)
        {
            listed.Add(reader.Partition());
        }

        return listed;
    }

    private bool MayExist(PartitionId id) => id.IsValid && !_state.DroppedTopics.Contains(id.Topic);

    private byte[] Begin(QueueCommandKind kind, ByteReader reader, long timeTicks)
    {
        var unused = ReadPartitions(ref reader).Where(id => MayExist(id) && !_state.Partitions.ContainsKey(id));
        foreach (var id in reader.IsDamaged ? [] : unused)
        {
            Raise(new Partition(id), timeTicks, setsFloor: kind == QueueCommandKind.BeginWithJump, toClock: true);
        }

        return [];
    }

    private byte[] Skip(QueueCommandKind kind, ByteReader reader, long timeTicks)
    {
        var (lastProducer, firstOffset) = (reader.Int64(), reader.Int64());
        var listed = ReadPartitions(ref reader);
        var setsFloor = kind == QueueCommandKind.Jump;
        if (reader.IsDamaged || firstOffset < 0 || firstOffset > (setsFloor ? 0 : long.MaxValue / 2))
        {
            return [];
        }

        listed.UnionWith(_state.Partitions.Keys);
        foreach (var id in listed.Where(MayExist))
        {
            var partition = _state.Partitions.GetValueOrDefault(id) ?? new Partition(id) { EndOffset = firstOffset };
            Raise(partition, timeTicks, setsFloor, toClock: kind != QueueCommandKind.Skip);
            partition.Producers.AllowGaps(lastProducer);
        }

        return [];
    }

    private byte[] BeginAt(ByteReader reader)
    {
        foreach (var (id, offset) in QueueCommands.ReadOffsets(reader) ?? [])
        {
            if (MayExist(id) && offset > 0)
            {
                Ensure(id, offset);
            }
        }

        return [];
    }

    private byte[] Continue(ByteReader reader, long timeTicks)
    {
        var lastProducer = reader.Int64();
        var skipped = reader.Int64();
        if (QueueCommands.ReadOffsets(reader) is not { } listed || skipped is < 0 or > QueueCommands.OffsetMax)
        {
            return [];
        }

        foreach (var id in listed.Keys.Union(_state.Partitions.Keys).Where(MayExist).Order().ToArray())
        {
            var first = listed.GetValueOrDefault(id, QueueCommands.ToClock);
            var partition = Ensure(id, Math.Max(first, 0));
            if (first == QueueCommands.ToClock)
            {
                Raise(partition, timeTicks, setsFloor: true, toClock: true);
            }
            else
            {
                SkipOffsets(partition, skipped);
            }

            partition.Producers.AllowGaps(lastProducer);
        }

        return [];
    }

    private Partition Ensure(PartitionId id, long firstOffset)
    {
        if (!_state.Partitions.TryGetValue(id, out var partition))
        {
            partition = Partition.EmptyAt(id, firstOffset);
            lock (_state.Gate)
            {
                _state.Partitions[id] = partition;
            }

            MarkChanged(partition);
        }

        return partition;
    }

    private void ContinueAfterRestore(long timeTicks)
    {
        if (!_state.IsRestored)
        {
            return;
        }

        foreach (var partition in _state.Sorted().ToArray())
        {
            // Otherwise the retention would delete the messages of an old backup before a consumer could read them.
            lock (_state.Gate)
            {
                foreach (var file in partition.Files)
                {
                    file.Renew(timeTicks);
                }
            }

            // A backup without all messages can have a target that has seen later offsets of a due stage.
            if (_state.SkippedByRestore is { } skipped && DelayedTopic.Split(partition.Id).Stage == 0)
            {
                SkipOffsets(partition, skipped);
            }
            else
            {
                Raise(partition, timeTicks, setsFloor: _state.HasFloors, toClock: true);
            }
        }

        lock (_state.Gate)
        {
            _state.IsRestored = false;
            _state.SkippedByRestore = null;
        }
    }

    private void Raise(Partition partition, long timeTicks, bool setsFloor, bool toClock)
    {
        var next = partition.NextOffset;
        var size = toClock ? ClockNumbers.Above(next, timeTicks) - next : QueueCommands.SkippedOffsets;
        if (setsFloor)
        {
            SkipOffsets(partition, size);
            return;
        }

        // Replicas of earlier releases store this batch, and all replicas must have the same files. A batch counts its
        // offsets in 32 bits, so it covers only the end of a larger gap.
        var covered = (int)Math.Min(size, QueueCommands.SkippedOffsets);
        CloseOpenFile(partition);
        Store(partition, RecordBatch.CreateGap(covered), timeTicks, skipped: size - covered);
        CloseOpenFile(partition);
    }

    private void SkipOffsets(Partition partition, long count)
    {
        if (count > 0)
        {
            CloseOpenFile(partition);
            lock (_state.Gate)
            {
                partition.FloorOffset = partition.NextOffset + count;
                _state.HasFloors = true;
                _state.Partitions[partition.Id] = partition;
            }
        }

        MarkChanged(partition);
    }

    private void CloseOpenFile(Partition partition)
    {
        if (partition.OpenFile is { } open)
        {
            Close(open);
        }
    }
}
