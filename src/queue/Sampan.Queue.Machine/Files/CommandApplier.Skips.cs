using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

// After a restore or a lost majority, clients can know offsets and sequence numbers that this replica has never seen.
internal sealed partial class CommandApplier
{
    /// <summary>Whether a command may create a partition.</summary>
    public bool MayExist(PartitionId id) => id.IsValid && !_state.DroppedTopics.Contains(id.Topic);

    /// <summary>Stores a batch in a file of its own, which begins so many offsets above the partition's end.</summary>
    public void StoreAlone(Partition partition, ReadOnlySpan<byte> batch, long timeTicks, long skipped)
    {
        CloseOpenFile(partition);
        Store(partition, batch, timeTicks, skipped);
        CloseOpenFile(partition);
    }

    private byte[] BeginWithJump(ByteReader reader, long timeTicks)
    {
        var unused = QueueCommands.ReadPartitions(ref reader)
            .Where(id => MayExist(id) && !_state.Partitions.ContainsKey(id));
        foreach (var id in reader.IsDamaged ? [] : unused)
        {
            JumpToClock(new Partition(id), timeTicks);
        }

        return [];
    }

    private byte[] Jump(ByteReader reader, long timeTicks)
    {
        var lastProducer = reader.Int64();
        var reserved = reader.Int64();
        var listed = QueueCommands.ReadPartitions(ref reader);
        if (reader.IsDamaged || reserved != 0)
        {
            return [];
        }

        listed.UnionWith(_state.Partitions.Keys);
        foreach (var id in listed.Where(MayExist))
        {
            var partition = _state.Partitions.GetValueOrDefault(id) ?? new Partition(id);
            JumpToClock(partition, timeTicks);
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
                JumpToClock(partition, timeTicks);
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
            else if (_state.HasFloors)
            {
                JumpToClock(partition, timeTicks);
            }
            else
            {
                _gaps.StoreUpToClock(partition, timeTicks);
            }
        }

        lock (_state.Gate)
        {
            _state.IsRestored = false;
            _state.SkippedByRestore = null;
        }
    }

    private void JumpToClock(Partition partition, long timeTicks) =>
        SkipOffsets(partition, ClockNumbers.Above(partition.NextOffset, timeTicks) - partition.NextOffset);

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
