using Sampan.Queue.Machine;

namespace Sampan.Simulation.Checks;

/// <summary>All that a partition has ever stored, and from which index of the log on. It deletes nothing.</summary>
internal sealed class PartitionModel
{
    private readonly Dictionary<long, byte[]> _batches = [];
    private readonly Dictionary<long, List<byte[]>> _producers = [];
    private readonly List<(ulong Index, long Start, long End)> _changes = [(0, 0, 0)];

    /// <summary>The offset of the first message.</summary>
    public long StartOffset => _changes[^1].Start;

    /// <summary>The offset that the next message gets.</summary>
    public long EndOffset => _changes[^1].End;

    /// <summary>All batches, also trimmed ones.</summary>
    public IEnumerable<byte[]> Batches => _batches.Values;

    /// <summary>The offsets after the entry with this index.</summary>
    public (long Start, long End) At(ulong index)
    {
        var (_, start, end) = _changes.FindLast(change => change.Index <= index);
        return (start, end);
    }

    /// <summary>The batch that begins at an offset, as it is stored; null if there is none.</summary>
    public byte[]? Find(long offset) => _batches.GetValueOrDefault(offset);

    /// <summary>Whether a batch is stored at an offset.</summary>
    public bool Has(long offset, ReadOnlySpan<byte> batch) =>
        Find(offset) is { } stored && stored.AsSpan(16).SequenceEqual(batch[16..]);

    /// <summary>What Kafka's rules for idempotent producers require for a batch, and its offset.</summary>
    public (QueueOutcome Outcome, long Offset) Expect(byte[] batch)
    {
        if (RecordBatch.ProducerId(batch) < 0)
        {
            return (QueueOutcome.Done, EndOffset);
        }

        var (epoch, next) = (RecordBatch.ProducerEpoch(batch), 0);
        if (_producers.GetValueOrDefault(RecordBatch.ProducerId(batch)) is [.., var last] earlier)
        {
            if (epoch < RecordBatch.ProducerEpoch(last))
            {
                return (QueueOutcome.OldEpoch, -1);
            }

            if (earlier.TakeLast(5).FirstOrDefault(one => Has(RecordBatch.BaseOffset(one), batch)) is { } same)
            {
                return (QueueOutcome.Duplicate, RecordBatch.BaseOffset(same));
            }

            next = epoch > RecordBatch.ProducerEpoch(last)
                ? 0
                : RecordBatch.BaseSequence(last) + RecordBatch.Count(last);
        }

        return RecordBatch.BaseSequence(batch) == next
            ? (QueueOutcome.Done, EndOffset)
            : (QueueOutcome.OutOfOrderSequence, -1);
    }

    /// <summary>Stores a batch, and takes over its array.</summary>
    public void Append(ulong index, byte[] batch)
    {
        RecordBatch.Place(batch, EndOffset);
        _batches.Add(EndOffset, batch);
        _producers.TryAdd(RecordBatch.ProducerId(batch), []);
        _producers[RecordBatch.ProducerId(batch)].Add(batch);
        _changes.Add((index, StartOffset, EndOffset + RecordBatch.Count(batch)));
    }

    /// <summary>Deletes the messages below an offset.</summary>
    public void Trim(ulong index, long offset) => _changes.Add((index, Math.Max(StartOffset, offset), EndOffset));

    /// <summary>Deletes the partition.</summary>
    public void Drop(ulong index) => _changes.Add((index, 0, 0));
}
