using Sampan.Base;
using Sampan.Model;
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

    private byte[] Begin(ByteReader reader, long timeTicks)
    {
        var unused = ReadPartitions(ref reader).Where(id => MayExist(id) && !_state.Partitions.ContainsKey(id));
        foreach (var id in reader.IsDamaged ? [] : unused)
        {
            AddGap(new Partition(id), timeTicks, toClock: true);
        }

        return [];
    }

    private byte[] Skip(ByteReader reader, long timeTicks, bool toClock)
    {
        var (lastProducer, firstOffset) = (reader.Int64(), reader.Int64());
        var listed = ReadPartitions(ref reader);
        if (reader.IsDamaged || firstOffset is < 0 or > long.MaxValue / 2)
        {
            return [];
        }

        listed.UnionWith(_state.Partitions.Keys);
        foreach (var id in listed.Where(MayExist))
        {
            var partition = _state.Partitions.GetValueOrDefault(id) ?? new Partition(id) { EndOffset = firstOffset };
            AddGap(partition, timeTicks, toClock);
            partition.Producers.AllowGaps(lastProducer);
        }

        return [];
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

            AddGap(partition, timeTicks, toClock: true);
        }

        lock (_state.Gate)
        {
            _state.IsRestored = false;
        }
    }

    // The gap has a file of its own, so the list of files shows which offsets have no message. A batch counts its
    // offsets in 32 bits, so it covers only the end of a larger gap.
    private void AddGap(Partition partition, long timeTicks, bool toClock)
    {
        var size = toClock
            ? ClockNumbers.Above(partition.EndOffset, timeTicks) - partition.EndOffset
            : QueueCommands.SkippedOffsets;
        var covered = (int)Math.Min(size, QueueCommands.SkippedOffsets);
        CloseOpenFile(partition);
        Store(partition, RecordBatch.CreateGap(covered), timeTicks, skipped: size - covered);
        CloseOpenFile(partition);
    }

    private void CloseOpenFile(Partition partition)
    {
        if (partition.OpenFile is { } open)
        {
            Close(open);
        }
    }
}
