using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Files;

// After a lost majority, clients can know offsets and sequence numbers that this replica has never seen.
internal sealed partial class CommandApplier
{
    private byte[] Skip(FieldReader reader, long timeTicks)
    {
        var (lastProducer, firstOffset) = (reader.Int64(), reader.Int64());
        var listed = new SortedSet<PartitionId>();
        while (reader.HasMore)
        {
            listed.Add(reader.Partition());
        }

        if (reader.IsDamaged || firstOffset is < 0 or > long.MaxValue / 2)
        {
            return [];
        }

        listed.UnionWith(_state.Partitions.Keys);
        var gap = RecordBatch.CreateGap(QueueCommands.SkippedOffsets);
        foreach (var id in listed.Where(id => id.IsValid && !_state.DroppedTopics.Contains(id.Topic)))
        {
            // The gap has a file of its own, so the list of files shows which offsets have no message.
            var partition = _state.Partitions.GetValueOrDefault(id) ?? new Partition(id) { EndOffset = firstOffset };
            CloseOpenFile(partition);
            Store(partition, gap, timeTicks);
            CloseOpenFile(partition);
            partition.Producers.AllowGaps(lastProducer);
        }

        return [];
    }

    private void CloseOpenFile(Partition partition)
    {
        if (partition.OpenFile is { } open)
        {
            Close(open);
        }
    }
}
