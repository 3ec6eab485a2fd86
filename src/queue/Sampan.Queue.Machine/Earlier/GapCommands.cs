using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine.Files;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine.Earlier;

/// <summary>
/// Applies the commands of old logs that store a jump as a gap: a file with one batch, which has no message. Their
/// effect must never change, because all replicas must have the same files.
/// </summary>
internal sealed class GapCommands(QueueState state, CommandApplier applier)
{
    // The size of the gap that Skip leaves. A batch counts its offsets in 32 bits, so it covers only the end of a
    // larger gap.
    private const int BatchOffsetsMax = 1_000_000_000;

    /// <summary>Applies such a command. The reader is behind its kind.</summary>
    public void Apply(QueueCommandKind kind, ByteReader reader, long timeTicks)
    {
        if (kind == QueueCommandKind.BeginAtClock)
        {
            Begin(reader, timeTicks);
        }
        else
        {
            Skip(reader, timeTicks, toClock: kind == QueueCommandKind.SkipToClock);
        }
    }

    /// <summary>Stores a gap that ends at this time, in microseconds.</summary>
    public void StoreUpToClock(Partition partition, long timeTicks) =>
        Store(partition, ClockNumbers.Above(partition.NextOffset, timeTicks) - partition.NextOffset, timeTicks);

    private void Begin(ByteReader reader, long timeTicks)
    {
        var unused = QueueCommands.ReadPartitions(ref reader)
            .Where(id => applier.MayExist(id) && !state.Partitions.ContainsKey(id));
        foreach (var id in reader.IsDamaged ? [] : unused)
        {
            StoreUpToClock(new Partition(id), timeTicks);
        }
    }

    private void Skip(ByteReader reader, long timeTicks, bool toClock)
    {
        var lastProducer = reader.Int64();
        var firstOffset = reader.Int64();
        var listed = QueueCommands.ReadPartitions(ref reader);
        if (reader.IsDamaged || firstOffset is < 0 or > long.MaxValue / 2)
        {
            return;
        }

        listed.UnionWith(state.Partitions.Keys);
        foreach (var id in listed.Where(applier.MayExist))
        {
            var partition = state.Partitions.GetValueOrDefault(id) ?? new Partition(id) { EndOffset = firstOffset };
            if (toClock)
            {
                StoreUpToClock(partition, timeTicks);
            }
            else
            {
                Store(partition, BatchOffsetsMax, timeTicks);
            }

            partition.Producers.AllowGaps(lastProducer);
        }
    }

    private void Store(Partition partition, long offsets, long timeTicks)
    {
        var covered = (int)Math.Min(offsets, BatchOffsetsMax);
        applier.StoreAlone(partition, RecordBatch.CreateGap(covered), timeTicks, skipped: offsets - covered);
    }
}
