using Sampan.Base;
using Sampan.Queue.Machine.Format;

namespace Sampan.Queue.Machine.Files;

// The commands that copy messages from one partition to others. A former leader or a retry can propose them again, so
// each has a condition that holds only once.
internal sealed partial class CommandApplier
{
    private static bool IsCopy(PartitionId target, ReadOnlySpan<byte> batch) => target.IsValid
        && RecordBatch.CheckHeaderAndCrc(batch) == BatchProblem.None && RecordBatch.ProducerId(batch) < 0;

    private static byte[] Encode(params ReadOnlySpan<PartitionResult> results)
    {
        var bytes = new byte[results.Length * QueueCommands.ResultBytes];
        var writer = new FieldWriter(bytes);
        foreach (var result in results)
        {
            writer.Byte((byte)result.Outcome);
            writer.Int64(result.Offset);
            writer.Int64(result.StartOffset);
        }

        return bytes;
    }

    private byte[] Move(ByteReader reader, long timeTicks)
    {
        var (id, start, end) = (reader.Partition(), reader.Int64(), reader.Int64());
        var isValid = start < end;
        var check = reader;
        while (check.HasMore)
        {
            var target = check.Partition();
            isValid &= IsCopy(target, check.Raw(check.Int32())) && target.Topic == id.Topic;
        }

        if (check.IsDamaged)
        {
            return [];
        }

        var source = _state.Partitions.GetValueOrDefault(id);
        if (!isValid || source is null || source.StartOffset != start || end > source.EndOffset)
        {
            var outcome = isValid ? QueueOutcome.OffsetOutOfRange : QueueOutcome.Invalid;
            return Encode(new PartitionResult(outcome, -1, source?.StartOffset ?? 0));
        }

        while (reader.HasMore)
        {
            var appended = Append(reader.Partition(), reader.Raw(reader.Int32()), timeTicks);
            Invariant.Holds(appended.Outcome == QueueOutcome.Done);
        }

        return Encode(Trim(id, end, closesFile: false));
    }

    private byte[] Deliver(ByteReader reader, long timeTicks)
    {
        var source = reader.Partition();
        var check = reader;
        while (check.HasMore)
        {
            check.Raw(QueueCommands.DeliveryOverheadBytes - 4);
            check.Raw(check.Int32());
        }

        var results = new List<PartitionResult>();
        while (!check.IsDamaged && reader.HasMore)
        {
            var (id, start, end) = (reader.Partition(), reader.Int64(), reader.Int64());
            var batch = reader.Raw(reader.Int32());
            if (!IsCopy(id, batch) || start < 0 || end <= start)
            {
                results.Add(new PartitionResult(QueueOutcome.Invalid, -1, -1));
            }
            else if (_state.Partitions.TryGetValue(id, out var target)
                && target.Sources.GetValueOrDefault(source) is var received && start < received)
            {
                results.Add(new PartitionResult(QueueOutcome.Duplicate, received, target.StartOffset));
            }
            else
            {
                // The append also marks the partition as changed.
                results.Add(Append(id, batch, timeTicks));
                if (results[^1].Outcome == QueueOutcome.Done)
                {
                    _state.Partitions[id].Sources[source] = end;
                }
            }
        }

        return Encode([.. results]);
    }
}
