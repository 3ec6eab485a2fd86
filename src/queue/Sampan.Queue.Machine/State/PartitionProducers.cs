using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.State;

/// <summary>
/// The idempotent producers of a partition, each with its epoch and its last five batches. A producer has at most five
/// requests in progress, so every retry is recognized.
/// </summary>
internal sealed class PartitionProducers
{
    private const int BatchesMax = 5;

    // Follows the batches of a producer whose next batches may have been lost. No batch has this number.
    private static readonly StoredBatch _lost = new(Sequence: -1, Count: 0, Offset: -1);

    private readonly Dictionary<long, Producer> _producers = [];

    // An unknown producer with a higher ID has never stored a batch here.
    private long _highestExpired = -1;

    /// <summary>The size in the encoded state.</summary>
    public int EncodedBytes => 12 + _producers.Values.Sum(producer => 24 + (producer.Batches.Count * 16));

    /// <summary>The number of producers.</summary>
    public int Count => _producers.Count;

    /// <summary>The time of each producer's last batch, in any order.</summary>
    public IEnumerable<long> LastTimesTicks => _producers.Values.Select(producer => producer.LastTimeTicks);

    /// <summary>Whether the partition remembers this producer.</summary>
    public bool Knows(long id) => _producers.ContainsKey(id);

    /// <summary>Decides about a batch. For a duplicate, <paramref name="offset"/> is its offset, else -1.</summary>
    public QueueOutcome Check(ReadOnlySpan<byte> batch, bool resumes, out long offset)
    {
        offset = -1;
        var (id, sequence) = (RecordBatch.ProducerId(batch), RecordBatch.BaseSequence(batch));
        if (id < 0)
        {
            return QueueOutcome.Done;
        }

        if (!_producers.TryGetValue(id, out var producer))
        {
            // Otherwise a second batch could overtake a first one that was refused.
            return sequence == 0 || resumes || id <= _highestExpired
                ? QueueOutcome.Done
                : QueueOutcome.OutOfOrderSequence;
        }

        var epoch = RecordBatch.ProducerEpoch(batch);
        if (epoch != producer.Epoch)
        {
            return epoch < producer.Epoch ? QueueOutcome.OldEpoch
                : sequence == 0 || producer.Batches[^1] == _lost ? QueueOutcome.Done
                : QueueOutcome.OutOfOrderSequence;
        }

        foreach (var stored in producer.Batches)
        {
            if (stored.Sequence == sequence && stored.Count == RecordBatch.Count(batch))
            {
                offset = stored.Offset;
                return QueueOutcome.Duplicate;
            }
        }

        // The number after int.MaxValue is 0.
        var last = producer.Batches[^1];
        var next = ((long)last.Sequence + last.Count) & int.MaxValue;
        return sequence == next || last == _lost ? QueueOutcome.Done : QueueOutcome.OutOfOrderSequence;
    }

    /// <summary>Records a stored batch.</summary>
    public void Add(ReadOnlySpan<byte> batch, long offset, long timeTicks, int producersMax)
    {
        var (id, epoch) = (RecordBatch.ProducerId(batch), RecordBatch.ProducerEpoch(batch));
        if (id < 0)
        {
            return;
        }

        if (!_producers.TryGetValue(id, out var producer) && _producers.Count >= producersMax)
        {
            ExpireOldest((producersMax / 10) + 1);
        }

        if (producer is null || producer.Epoch != epoch)
        {
            _producers[id] = producer = new Producer { Epoch = epoch };
        }

        producer.Batches.Remove(_lost);
        if (producer.Batches.Count == BatchesMax)
        {
            producer.Batches.RemoveAt(0);
        }

        producer.Batches.Add(new StoredBatch(RecordBatch.BaseSequence(batch), RecordBatch.Count(batch), offset));
        producer.LastTimeTicks = timeTicks;
    }

    /// <summary>
    /// Lets all known producers, and unknown ones up to this ID, continue with any number, because acknowledged batches
    /// were lost. A refusal would be a fatal error for librdkafka. Retries of stored batches are still recognized.
    /// </summary>
    public void AllowGaps(long lastProducer)
    {
        _highestExpired = Math.Max(_highestExpired, lastProducer);
        foreach (var producer in _producers.Values.Where(producer => producer.Batches[^1] != _lost))
        {
            producer.Batches.Add(_lost);
        }
    }

    /// <summary>Forgets the producers whose last batch is older than this time.</summary>
    public bool MaybeExpire(long timeTicks)
    {
        var before = _producers.Count;
        foreach (var (id, producer) in _producers)
        {
            if (producer.LastTimeTicks < timeTicks)
            {
                Expire(id);
            }
        }

        if (_producers.Count < _producers.Capacity / 4)
        {
            _producers.TrimExcess();
        }

        return _producers.Count < before;
    }

    /// <summary>Writes the producers, ordered by ID.</summary>
    public void Write(ref FieldWriter writer)
    {
        writer.Int64(_highestExpired);
        writer.Int32(_producers.Count);
        foreach (var (id, producer) in _producers.OrderBy(pair => pair.Key))
        {
            writer.Int64(id);
            writer.Int32(producer.Epoch);
            writer.Int64(producer.LastTimeTicks);
            writer.Int32(producer.Batches.Count);
            foreach (var batch in producer.Batches)
            {
                writer.Int32(batch.Sequence);
                writer.Int32(batch.Count);
                writer.Int64(batch.Offset);
            }
        }
    }

    /// <summary>Reads what <see cref="Write"/> has written, and returns whether it is valid.</summary>
    public bool TryRead(ref ByteReader reader)
    {
        _highestExpired = reader.Int64();
        for (var left = reader.Count(); left > 0; left--)
        {
            var id = reader.Int64();
            var producer = new Producer { Epoch = reader.Int32(), LastTimeTicks = reader.Int64() };
            for (var batches = reader.Count(); batches > 0; batches--)
            {
                producer.Batches.Add(new StoredBatch(reader.Int32(), reader.Int32(), reader.Int64()));
            }

            if (producer.Batches.Count is 0 or > BatchesMax + 1 || !_producers.TryAdd(id, producer))
            {
                return false;
            }
        }

        return true;
    }

    private void ExpireOldest(int count)
    {
        foreach (var (id, _) in _producers.OrderBy(pair => (pair.Value.LastTimeTicks, pair.Key)).Take(count).ToList())
        {
            Expire(id);
        }
    }

    private void Expire(long id)
    {
        _producers.Remove(id);
        _highestExpired = Math.Max(_highestExpired, id);
    }

    private readonly record struct StoredBatch(int Sequence, int Count, long Offset);

    private sealed class Producer
    {
        public required int Epoch { get; init; }

        public long LastTimeTicks { get; set; }

        public List<StoredBatch> Batches { get; } = new(BatchesMax);
    }
}
