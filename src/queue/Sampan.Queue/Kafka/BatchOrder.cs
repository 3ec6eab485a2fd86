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
internal sealed class BatchOrder(TimeProvider time, BatchOrders all)
{
    /// <summary>The most entries of one connection.</summary>
    public const int EntriesMax = 2 * CatalogState.PartitionsMax;

    // The header of a damaged batch does not say whose batch it is.
    private const long AnyProducer = -1;

    // A partition remembers a producer for a day, unless very many other producers displace it.
    private static readonly TimeSpan _knownTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Topic, int Partition, long Producer), Entry> _last = [];
    private bool _isClosed;

    /// <summary>The number of entries. The caller holds <see cref="BatchOrders.Gate"/>.</summary>
    public int Count => _last.Count;

    /// <summary>
    /// Removes the entries of acknowledged batches, which cannot hold back a later batch, and returns their number.
    /// The caller holds <see cref="BatchOrders.Gate"/>.
    /// </summary>
    public int RemoveStored()
    {
        var before = Count;
        foreach (var (key, entry) in _last)
        {
#pragma warning disable RS0030, VSTHRD002 // The task has completed.
            if (entry.IsStored is { IsCompletedSuccessfully: true, Result: true })
#pragma warning restore RS0030, VSTHRD002
            {
                _last.Remove(key);
            }
        }

        _last.TrimExcess();
        return before - Count;
    }

    /// <summary>Makes the next batch end the connection. The caller holds <see cref="BatchOrders.Gate"/>.</summary>
    public void Close()
    {
        _isClosed = true;
        _last.Clear();
        _last.TrimExcess();
    }

    /// <summary>Records a batch whose length or CRC is wrong. The partition's next batch may depend on it.</summary>
    public void AddDamaged(string topic, int partition) =>
        Replace((topic, partition, AnyProducer), new Entry { IsStored = Task.FromResult(false) });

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
        var (previous, damaged) = Replace(key, entry);
        if (damaged is not null && sequence > 0)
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

    // A producer begins with its oldest open batch on a new connection, so an exception forgets the entries safely.
    private (Entry? Previous, Entry? Damaged) Replace((string Topic, int Partition, long Producer) key, Entry entry)
    {
        if (key.Topic.Length > Topic.NameLengthMax)
        {
            return default;
        }

        lock (all.Gate)
        {
            if (_isClosed)
            {
                throw new InvalidDataException(
                    $"all clients together may have {all.EntriesMax} unacknowledged batches, and this client had most");
            }

            var (before, previous) = (Count, _last.GetValueOrDefault(key));
            _last.Remove(key with { Producer = AnyProducer }, out var damaged);
            _last[key] = entry;
            all.Add(Count - before);
            return Count <= EntriesMax ? (previous, damaged) : throw new InvalidDataException(
                $"the client has used more than {EntriesMax} partitions or producer IDs");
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
