using Confluent.Kafka;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Sampan.Messaging;

/// <summary>The partitions of one consumer, with their open messages. Only the consumer's thread.</summary>
internal sealed class OwnedPartitions(
    HandlerContext context, MessageDelivery delivery, IHandovers handovers, IHoldRecords records, Rereader rereader)
{
    private static readonly TimeSpan _commitLimit = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TopicPartition, OwnedPartition> _owned = [];
    private readonly HashSet<TopicPartition> _paused = [];

    // Partitions that this consumer no longer owns, but has locked.
    private readonly Dictionary<TopicPartition, (OwnedPartition Partition, long? EndedAt)> _locked = [];
    private bool _isClosing;

    /// <summary>How long a rebalance waits for calls. Most of them end in this time, and need no lock.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether no call is running, and no lock is left to delete.</summary>
    public bool IsIdle => _owned.Values.All(IsDrained) && _locked.Count == 0;

    /// <summary>Takes partitions over.</summary>
    public void Assign(List<TopicPartition> partitions)
    {
        if (partitions.Count == 0)
        {
            return;
        }

        // The previous owner writes its record before it deletes its lock, so the locks are read first.
        var locked = handovers.FindLocked(partitions);
        var recorded = records.TryRead(partitions);
        foreach (var name in partitions)
        {
            var isLocked = locked?.Contains(name) == true || _locked.ContainsKey(name);
            _owned[name] = new OwnedPartition(name, delivery, records, context.Time)
            {
                IsLocked = isLocked,
                IsWaiting = isLocked || recorded is null || recorded.ContainsKey(name),
            };
        }
    }

    /// <summary>Takes a message of the consumer, or the end of a partition.</summary>
    public void Add(Consumer consumer, ConsumeResult<byte[]?, byte[]?> received)
    {
        var name = received.TopicPartition;
        if (!_owned.TryGetValue(name, out var partition))
        {
            return;
        }

        // The client has one queue for all partitions, so this thread must never wait for one of them.
        if ((_isClosing || !partition.Take(received)) && _paused.Add(name))
        {
            consumer.Pause([name]);
        }
    }

    /// <summary>Stores the offsets, resumes partitions that have space, and continues the handovers.</summary>
    public void Maintain(Consumer consumer)
    {
        foreach (var partition in _owned.Values.Where(one => !one.IsWaiting))
        {
            partition.Work.ThrowIfFailed();
            partition.Work.MakeRoom();
            var state = partition.Work.GetState();
            StoreOffset(consumer, partition, state, isLast: false);
            SetStall(partition, state.HoldsTooMany ? "so many of its keys are held by failed messages" : null);
            if (state.HasRoom && !_isClosing)
            {
                Resume(consumer, partition.Name);
            }
        }

        EndHandovers(consumer);
        if (!_isClosing)
        {
            StartWaiting(consumer);
            rereader.Plan(_owned.Values.Select(one => (one.Name, one.Work)));
        }
    }

    /// <summary>Begins no further calls.</summary>
    public void Close()
    {
        _isClosing = true;
        Leave();
    }

    /// <summary>Gives up all partitions. Their next owners do not overtake the calls that run here.</summary>
    /// <param name="consumer">The consumer.</param>
    /// <param name="isLost">Whether the group has already given the partitions to other instances.</param>
    public void Revoke(Consumer consumer, bool isLost)
    {
        var begin = context.Time.GetTimestamp();
        Leave();
        var busy = _owned.Values
            .Where(one => !one.Work.Drain(Grace - context.Time.GetElapsedTime(begin), context.Time)).ToList();
        if (busy.Count > 0 && !handovers.TryLock(busy.Select(one => one.Name)))
        {
            busy.ForEach(one => one.Work.Drain());

            // A lock can exist although its request has failed.
            busy.RemoveAll(one => handovers.TryUnlock(one.Name));
        }

        foreach (var partition in _owned.Values)
        {
            if (isLost)
            {
                partition.Lose();
            }

            partition.Work.ThrowIfFailed();
            StoreOffset(consumer, partition, partition.Work.GetState(), isLast: true);
            SetStall(partition, reason: null);

            // A pause would outlast the assignment.
            Resume(consumer, partition.Name);
        }

        busy.ForEach(one => _locked[one.Name] = (one, null));
        _owned.Values.Except(busy).ToList().ForEach(one => one.Dispose());
        _owned.Clear();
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

    // The client commits the stored offsets every second, and when it gives up the partitions.
    private static void StoreOffset(Consumer consumer, OwnedPartition partition, PartitionWork.State state, bool isLast)
    {
        try
        {
            if (partition.Commits.Choose(state, isLast) is { } done)
            {
                consumer.StoreOffset(done.In(partition.Name));
            }
        }
        catch (KafkaException failure) when (failure.Error.Code is ErrorCode.Local_State
            or ErrorCode.Local_UnknownPartition)
        {
            // The topic was deleted, or another instance has the partition and continues at the committed offset.
        }
    }

    private bool IsDrained(OwnedPartition partition) => partition.Work.Drain(TimeSpan.Zero, context.Time);

    private void Leave()
    {
        foreach (var partition in _owned.Values)
        {
            partition.Work.Leave();
        }

        rereader.Stop();
    }

    private void EndHandovers(Consumer consumer)
    {
        foreach (var (partition, endedAt) in _locked.Values.Where(one => IsDrained(one.Partition)).ToList())
        {
            partition.Work.ThrowIfFailed();
            _locked[partition.Name] = (partition, endedAt ?? context.Time.GetTimestamp());

            // Without the commit, the next owner handles the last messages again.
            var done = partition.Commits.Choose(partition.Work.GetState(), isLast: endedAt is null);
            var isLate = endedAt is { } since && context.Time.GetElapsedTime(since) >= _commitLimit;
            if ((TryCommit(consumer, partition.Name, done) || isLate)
                && (handovers.TryUnlock(partition.Name) || _isClosing))
            {
                partition.Dispose();
                _locked.Remove(partition.Name);
            }
        }
    }

    private void StartWaiting(Consumer consumer)
    {
        var waiting = _owned.Values.Where(one => one.CanStart).ToList();
        var behindLocks = waiting.FindAll(one => one.IsLocked);
        if (behindLocks.Count > 0 && handovers.FindLocked(behindLocks.Select(one => one.Name)) is { } locked)
        {
            behindLocks.ForEach(one => one.IsLocked = locked.Contains(one.Name) || _locked.ContainsKey(one.Name));
        }

        // A failure can take seconds, so the remaining partitions wait for the next round.
        foreach (var partition in waiting.Where(one => !one.IsLocked))
        {
            try
            {
                if (!partition.TryStart(consumer, () => Resume(consumer, partition.Name)))
                {
                    SetStall(partition, "the record of its held keys cannot be read or deleted");
                    return;
                }
            }
            catch (KafkaException failure)
            {
                Log.NotReceived(context.Logger, partition.Name.Topic, failure.Message);
                SetStall(partition, $"its start is unknown: {failure.Message}");
                return;
            }
        }
    }

    private void SetStall(OwnedPartition partition, string? reason) => context.SetStall(
        partition.Name.ToString(), reason is null ? null : $"All keys of {partition.Name} wait, because {reason}.");

    private void Resume(Consumer consumer, TopicPartition partition)
    {
        try
        {
            if (_paused.Remove(partition))
            {
                consumer.Resume([partition]);
            }
        }
        catch (TopicPartitionException failure)
        {
            Log.NotReceived(context.Logger, partition.Topic, failure.Message);
        }
    }
}
