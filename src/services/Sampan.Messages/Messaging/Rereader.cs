using Confluent.Kafka;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Sampan.Messaging;

/// <summary>
/// Reads the messages again that were dropped while their keys were held. It has a Kafka client of its own, which is
/// no member of the group and exists only while it is needed, so the consumer need not go back. Only the consumer's
/// thread.
/// </summary>
internal sealed class Rereader(HandlerContext context, Func<Consumer> build)
{
    private const string Subject = "rereader";

    // A key with a long backlog needs the client again and again.
    private static readonly TimeSpan _idleTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _pauseAfterFailure = TimeSpan.FromSeconds(5);

    // The assigned partitions, each with the offset that the client reads next.
    private readonly Dictionary<TopicPartition, (PartitionWork Work, long Offset)> _assigned = [];
    private Consumer? _reader;
    private long _usedAt;
    private long? _failedAt;
    private bool _hasReceived;

    /// <summary>Whether messages are expected.</summary>
    public bool IsActive => _assigned.Count > 0;

    /// <summary>Begins, moves and ends the reading of each partition.</summary>
    public void Plan(IEnumerable<(TopicPartition Partition, PartitionWork Work)> works)
    {
        var isNeeded = false;
        foreach (var (partition, work) in works)
        {
            var offset = work.PlanReread();
            isNeeded |= offset is not null;
            if (_failedAt is not { } failed || context.Time.GetElapsedTime(failed) >= _pauseAfterFailure)
            {
                Try(() => Move(partition, work, offset));
            }
        }

        var stall = $"The messages of {context.Settings.Topic} that have waited for a failed one cannot be read again.";
        context.SetStall(Subject, isNeeded && !_hasReceived ? stall : null);
        _hasReceived = false;
        if (isNeeded)
        {
            _usedAt = context.Time.GetTimestamp();
        }
        else if (context.Time.GetElapsedTime(_usedAt) >= _idleTime)
        {
            DisposeReader();
        }
    }

    /// <summary>Passes a message to its partition, without waiting. Returns whether there was one.</summary>
    public bool MaybeRead()
    {
        ConsumeResult<byte[]?, byte[]?>? received = null;
        if (IsActive)
        {
            Try(() => received = _reader?.Consume(TimeSpan.Zero));
        }

        if (received is null || !_assigned.TryGetValue(received.TopicPartition, out var reading))
        {
            return false;
        }

        var nextOffset = received.Offset.Value + (received.IsPartitionEOF ? 0 : 1);
        _assigned[received.TopicPartition] = (reading.Work, Math.Max(reading.Offset, nextOffset));
        _hasReceived = true;
        if (!reading.Work.AddReread(received))
        {
            Try(() => Move(received.TopicPartition, reading.Work, offset: null));
        }

        return true;
    }

    /// <summary>Ends the reading of all partitions.</summary>
    public void Stop()
    {
        DisposeReader();
        context.SetStall(Subject, text: null);
    }

    private void Move(TopicPartition partition, PartitionWork work, long? offset)
    {
        if (_assigned.TryGetValue(partition, out var reading))
        {
            if (reading.Offset == offset)
            {
                return;
            }

            _assigned.Remove(partition);
            _reader?.IncrementalUnassign([partition]);
        }

        if (offset is { } first)
        {
            _reader ??= build();
            _reader.IncrementalAssign([new TopicPartitionOffset(partition, first)]);
            _assigned[partition] = (work, first);
        }
    }

    // After a failure, a new client continues at the cursors of the partitions.
    private void Try(Action call)
    {
        try
        {
            call();
        }
        catch (KafkaException failure)
        {
            Fail(failure);
        }
        catch (InvalidOperationException failure)
        {
            // A client cannot be built while the files of its certificate change.
            Fail(failure);
        }
    }

    private void Fail(Exception failure)
    {
        Log.NotReceived(context.Logger, context.Settings.Topic, failure.Message);
        _failedAt = context.Time.GetTimestamp();
        DisposeReader();
    }

    private void DisposeReader()
    {
        _assigned.Clear();
        _reader?.Dispose();
        _reader = null;
    }
}
