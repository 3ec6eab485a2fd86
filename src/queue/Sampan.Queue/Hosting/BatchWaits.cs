using Sampan.Model;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>The readers that wait for new batches. Each connection has at most one. Any thread.</summary>
internal sealed class BatchWaits
{
    // Guards the readers of each partition. The thread that applies commands takes it, so nothing waits inside.
    private readonly Lock _gate = new();
    private readonly Dictionary<PartitionId, Readers> _partitions = [];

    /// <summary>Completes the reader when one of the partitions changes. The caller must remove it again.</summary>
    public void Add(IReadOnlyList<AwaitedPartition> partitions, TaskCompletionSource reader)
    {
        lock (_gate)
        {
            foreach (var (region, partition, _) in partitions)
            {
                if (!_partitions.TryGetValue(partition, out var readers))
                {
                    _partitions[partition] = readers = new Readers(region, []);
                }

                readers.Waiting.Add(reader);
            }
        }
    }

    /// <summary>Removes a reader of these partitions.</summary>
    public void Remove(IReadOnlyList<AwaitedPartition> partitions, TaskCompletionSource reader)
    {
        lock (_gate)
        {
            foreach (var (_, partition, _) in partitions)
            {
                if (_partitions.TryGetValue(partition, out var readers) && readers.Waiting.Remove(reader)
                    && readers.Waiting.Count == 0)
                {
                    _partitions.Remove(partition);
                }
            }
        }
    }

    /// <summary>Ends the wait of the readers of a partition.</summary>
    public void Wake(PartitionId partition)
    {
        lock (_gate)
        {
            if (_partitions.Remove(partition, out var readers))
            {
                readers.Waiting.ForEach(static reader => reader.TrySetResult());
            }
        }
    }

    /// <summary>Ends the wait of the readers of a region, so that they find its new leader.</summary>
    public void Wake(GroupId region)
    {
        lock (_gate)
        {
            foreach (var readers in _partitions.Values.Where(readers => readers.Region == region))
            {
                readers.Waiting.ForEach(static reader => reader.TrySetResult());
            }
        }
    }

    private readonly record struct Readers(GroupId Region, List<TaskCompletionSource> Waiting);
}
