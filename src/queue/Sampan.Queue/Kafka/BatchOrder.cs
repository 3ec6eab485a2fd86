using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka;

/// <summary>
/// Keeps a batch of an idempotent producer from overtaking the batch before it on the same connection. librdkafka takes
/// an acknowledgment as proof that all earlier batches are stored. One caller at a time.
/// </summary>
/// <remarks>
/// A partition checks the sequence numbers of the producers that it knows. But it accepts any number after its topic
/// was created again, after a rescue, and when it has forgotten an idle producer. Therefore:
/// <list type="number">
/// <item>A batch that continues the numbers of the previous batch succeeds only if that batch is stored.</item>
/// <item>It is proposed when that is known, or at once if the partition has just stored one of this producer.</item>
/// <item>Any other batch is independent, because a producer begins its retries with its oldest open batch.</item>
/// </list>
/// </remarks>
internal sealed class BatchOrder(TimeProvider time)
{
    private const int EntriesMax = 2 * CatalogState.PartitionsMax;

    // The header of a damaged batch does not say whose batch it is.
    private const long AnyProducer = -1;

    // A partition remembers a producer for a day, unless very many other producers displace it.
    private static readonly TimeSpan _knownTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Topic, int Partition, long Producer), Entry> _last = [];

    /// <summary>Records a batch whose length or CRC is wrong. The partition's next batch may depend on it.</summary>
    public void AddDamaged(string topic, int partition) =>
        Set((topic, partition, AnyProducer), new Entry { IsStored = Task.FromResult(false) });

    /// <summary>Records a batch with a valid header, whether or not it is going to be proposed.</summary>
    /// <param name="topic">The name of the topic, which may not exist.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="batch">The batch.</param>
    /// <param name="isStored">Completes with whether the batch is acknowledged.</param>
    /// <returns>
    /// The same task of the batch on which this one depends, or null; and whether the caller must await that task
    /// before the proposal, instead of before the response.
    /// </returns>
    public (Task<bool>? Previous, bool MustWait) Add(
        string topic, PartitionId partition, ReadOnlySpan<byte> batch, Task<bool> isStored)
    {
        var key = (topic, partition.Number, RecordBatch.ProducerId(batch));
        var sequence = RecordBatch.BaseSequence(batch);
        var entry = new Entry
        {
            IsStored = isStored,
            Partition = partition,
            Next = (RecordBatch.ProducerEpoch(batch), unchecked(sequence + RecordBatch.Count(batch)) & int.MaxValue),
            ArrivedAt = time.GetTimestamp(),
        };
        var previous = _last.GetValueOrDefault(key);
        Set(key, entry);
        if (_last.Remove((topic, partition.Number, AnyProducer), out var damaged) && sequence > 0)
        {
            return (damaged.IsStored, MustWait: true);
        }

        if (previous is null || previous.Next != (entry.Next.Epoch, sequence))
        {
            return default;
        }

        var mustWait = previous.IsStored.IsCompleted || previous.Partition != partition
            || previous.KnownAt is not { } known || time.GetElapsedTime(known, entry.ArrivedAt) > _knownTime;
        if (previous.Partition == partition)
        {
            entry.KnownAt = mustWait ? previous.ArrivedAt : previous.KnownAt;
        }

        return (previous.IsStored, mustWait);
    }

    private void Set((string Topic, int Partition, long Producer) key, Entry entry)
    {
        if (key.Topic.Length > Topic.NameLengthMax)
        {
            return;
        }

        _last[key] = entry;
        if (_last.Count > EntriesMax)
        {
            // A producer begins with its oldest open batch on a new connection, so this forgets the entries safely.
            throw new InvalidDataException($"the client has used more than {EntriesMax} partitions or producer IDs");
        }
    }

    private sealed class Entry
    {
        public required Task<bool> IsStored { get; init; }

        public PartitionId Partition { get; init; }

        public (short Epoch, int Sequence) Next { get; init; }

        public long ArrivedAt { get; init; }

        // If this batch is proposed: a time after which the partition has stored an earlier batch of the producer.
        public long? KnownAt { get; set; }
    }
}
