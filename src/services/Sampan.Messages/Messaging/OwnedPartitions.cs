using Confluent.Kafka;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Sampan.Messaging;

/// <summary>The partitions of one consumer, with their open messages. Only the consumer's thread.</summary>
internal sealed class OwnedPartitions(QueueClient client, MessageDelivery delivery, Handovers handovers)
{
    // Most calls end within this time, and then need no lock.
    private static readonly TimeSpan _grace = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan _commitLimit = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TopicPartition, PartitionWork> _works = [];
    private readonly HashSet<TopicPartition> _paused = [];

    // Partitions whose previous owner had a running call. The result is the offset at which that owner stopped.
    private readonly Dictionary<TopicPartition, TaskCompletionSource<Position>> _held = [];
    private readonly Dictionary<TopicPartition, Position> _firstOffsets = [];

    // Partitions that this consumer no longer owns, but has locked.
    private readonly Dictionary<TopicPartition, (PartitionWork Work, long? EndedAt)> _locked = [];
    private bool _isClosing;

    /// <summary>Whether no call is running, and no lock is left to delete.</summary>
    public bool IsIdle => _works.Values.All(IsDrained) && _locked.Count == 0;

    /// <summary>Takes partitions over.</summary>
    public void Assign(List<TopicPartition> partitions)
    {
        var locked = partitions.Count == 0 ? null : handovers.FindLocked(partitions);
        foreach (var partition in partitions.Where(one => locked?.Contains(one) == true || _locked.ContainsKey(one)))
        {
            _held[partition] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _firstOffsets[partition] = new(long.MaxValue, Epoch: null);
        }
    }

    /// <summary>Begins the delivery of a message.</summary>
    public void Add(Consumer consumer, ConsumeResult<byte[]?, byte[]?> received)
    {
        var partition = received.TopicPartition;
        if (!_isClosing)
        {
            if (!_works.TryGetValue(partition, out var work))
            {
                var first = _held.GetValueOrDefault(partition)?.Task ?? Task.FromResult<Position>(default);
                _works[partition] = work = new PartitionWork((message, stop) => DeliverAsync(first, message, stop));
            }

            work.Add(received);
        }

        // The client has one queue for all partitions, so this thread must never wait for one of them.
        if ((_isClosing || _works[partition].OpenBytes >= PartitionWork.BytesMax) && _paused.Add(partition))
        {
            consumer.Pause([partition]);
        }
    }

    /// <summary>Stores the offsets, resumes partitions that have space, and continues the handovers.</summary>
    public void Maintain(Consumer consumer)
    {
        StoreOffsets(consumer);
        Resume(consumer, [.. _paused.Where(one => !_isClosing && _works[one].OpenBytes <= PartitionWork.BytesMax / 2)]);
        foreach (var (partition, (work, endedAt)) in _locked.Where(one => IsDrained(one.Value.Work)).ToList())
        {
            // Without the commit, the next owner handles the last messages again.
            _locked[partition] = (work, endedAt ?? client.Time.GetTimestamp());
            var isLate = endedAt is { } since && client.Time.GetElapsedTime(since) >= _commitLimit;
            if ((TryCommit(consumer, partition, work.Done) || isLate)
                && (handovers.TryUnlock(partition) || _isClosing))
            {
                work.Dispose();
                _locked.Remove(partition);
            }
        }

        List<TopicPartition> held = [.. _held.Where(one => !one.Value.Task.IsCompleted).Select(one => one.Key)];
        if (held.Count > 0 && handovers.FindLocked(held) is { } locked)
        {
            Release(consumer, [.. held.Except(locked).Except(_locked.Keys)]);
        }
    }

    /// <summary>Begins no further calls.</summary>
    public void Close()
    {
        _isClosing = true;
        _works.Values.ToList().ForEach(work => work.Leave());
    }

    /// <summary>Gives up all partitions. Their next owners do not overtake the calls that run here.</summary>
    public void Revoke(Consumer consumer)
    {
        var begin = client.Time.GetTimestamp();
        _works.Values.ToList().ForEach(work => work.Leave());

        // A partition that is still held has no call, and the lock of its previous owner must remain.
        _held.Where(one => !one.Value.Task.IsCompleted).Select(one => _works.GetValueOrDefault(one.Key)).ToList()
            .ForEach(work => work?.Drain());
        var busy = _works.Where(one => !one.Value.Drain(_grace - client.Time.GetElapsedTime(begin), client.Time))
            .ToList();
        if (busy.Count > 0 && !handovers.TryLock(busy.Select(one => one.Key)))
        {
            busy.ForEach(one => one.Value.Drain());

            // A lock can exist although its request has failed.
            busy.RemoveAll(one => handovers.TryUnlock(one.Key));
        }

        StoreOffsets(consumer);
        busy.ForEach(one => _locked[one.Key] = (one.Value, null));
        _works.Except(busy).ToList().ForEach(one => one.Value.Dispose());
        _works.Clear();
        _held.Clear();
        _firstOffsets.Clear();

        // A pause would outlast the assignment.
        Resume(consumer, [.. _paused]);
    }

    private static bool TryCommit(Consumer consumer, TopicPartition partition, Position? done)
    {
        try
        {
            consumer.Commit([done?.In(partition) ?? new TopicPartitionOffset(partition, Offset.Unset)]);
            return true;
        }
        catch (KafkaException)
        {
            // The group is in a rebalance.
            return false;
        }
    }

    private bool IsDrained(PartitionWork work) => work.Drain(TimeSpan.Zero, client.Time);

    private async Task DeliverAsync(
        Task<Position> first, ConsumeResult<byte[]?, byte[]?> received, CancellationToken stop)
    {
        if (!Position.Of(received.TopicPartitionOffset).IsBefore(await first.WaitAsync(stop).ConfigureAwait(false)))
        {
            await delivery.DeliverAsync(received, stop).ConfigureAwait(false);
        }
    }

    private void Release(Consumer consumer, List<TopicPartition> partitions)
    {
        try
        {
            foreach (var committed in partitions.Count == 0 ? [] : consumer.Committed(partitions, 10 * _grace))
            {
                _firstOffsets[committed.TopicPartition] = Position.Of(committed);
                _held[committed.TopicPartition].SetResult(Position.Of(committed));
            }
        }
        catch (KafkaException failure)
        {
            Log.NotReceived(client.Logger, partitions[0].Topic, failure.Message);
        }
    }

    // The client commits the stored offsets every second, and when it gives up the partitions.
    private void StoreOffsets(Consumer consumer)
    {
        foreach (var (partition, work) in _works)
        {
            try
            {
                // The offset of the previous owner must not be replaced by an earlier one.
                if (work.Done is { } done && !done.IsBefore(_firstOffsets.GetValueOrDefault(partition)))
                {
                    consumer.StoreOffset(done.In(partition));
                }
            }
            catch (KafkaException failure) when (failure.Error.Code is ErrorCode.Local_State
                or ErrorCode.Local_UnknownPartition)
            {
                // The topic was deleted, or another instance has the partition and continues at the committed offset.
            }
        }
    }

    private void Resume(Consumer consumer, TopicPartition[] partitions)
    {
        try
        {
            if (partitions.Length > 0)
            {
                _paused.ExceptWith(partitions);
                consumer.Resume(partitions);
            }
        }
        catch (TopicPartitionException failure)
        {
            Log.NotReceived(client.Logger, partitions[0].Topic, failure.Message);
        }
    }
}
