using System.Buffers;
using Sampan.Base;
using Sampan.Model;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.Records;

namespace Sampan.Queue.Machine.Delays;

/// <summary>
/// Plans the commands that take messages out of one stage of a delayed partition. Times are Unix milliseconds, and are
/// passed in. One caller at a time.
/// </summary>
/// <remarks>
/// In a hidden partition, the timestamp of a message is the time at which it is due, and the base timestamp of its
/// batch is the time at which it entered the stage. All messages of a stage wait equally long, so they can leave it in
/// their order. Only in the first waiting stage can a message be due sooner, and so be late by up to a second.
/// </remarks>
internal sealed class DelayStage(PartitionId partition, int stage, Decompressor expand)
{
    // This header of a due message has the ID of its topic and its partition. They are chosen once, so that another
    // leader sends the message to the same partition, even if the topic has more partitions by then.
    private const string TargetHeader = DelayedTopic.TopicHeader;

    private ReadCursor _cursor;

    // The first batch, so that it is not read again while it waits.
    private (long Offset, long Entered, long Due)? _first;

    /// <summary>The partition that has the messages of this stage.</summary>
    public PartitionId Id { get; } = DelayedTopic.StageOf(partition, stage);

    /// <summary>
    /// Reads the first messages that may leave the stage now, about 1 MiB at most. Throws what
    /// <see cref="QueueMachine.ReadBatches"/> throws.
    /// </summary>
    public LeavingMessages Read(QueueMachine machine, long now)
    {
        var status = machine.GetStatus(Id);
        var leaving = new LeavingMessages(status.StartOffset, expand);
        if (_first is { } first && first.Offset == status.StartOffset
            && LeaveTime(first, now) is var time && time > now)
        {
            leaving.NextTime = time;
            return leaving;
        }

        while (leaving.EndOffset < status.EndOffset)
        {
            var batches = new ArrayBufferWriter<byte>();
            var read = machine.ReadBatches(Id, leaving.EndOffset, 64 << 10, atLeastOne: true, ref _cursor, batches);
            if (read.LengthBytes == 0)
            {
                break;
            }

            foreach (var batch in BatchParser.Split(batches.WrittenMemory))
            {
                var times = (
                    leaving.EndOffset, RecordBatch.BaseTimestamp(batch.Span), RecordBatch.MaxTimestamp(batch.Span));
                if (LeaveTime(times, now) > now)
                {
                    (_first, leaving.NextTime) = (times, LeaveTime(times, now));
                    return leaving;
                }

                if (!leaving.TryAdd(batch))
                {
                    return leaving;
                }
            }
        }

        return leaving;
    }

    /// <summary>Returns the step that moves messages to their next stages, or delivers them if they are due.</summary>
    /// <param name="region">The region of this stage.</param>
    /// <param name="leaving">A result of <see cref="Read"/> that is not empty.</param>
    /// <param name="targets">The topics, read after the messages, so that a missing topic is a deleted one.</param>
    /// <param name="now">The time.</param>
    public DelayStep Plan(GroupId region, LeavingMessages leaving, IDelayTargets targets, long now)
    {
        if (stage != DelayedTopic.DueStage)
        {
            var move = PlanMove(leaving, targets, now);
            return new DelayStep(region, move, deliveries: [], leaving.Discarded);
        }

        var deliveries = DelayedDelivery.Of(Id, leaving.Messages.Select(Unwrap), targets.FindRegion);
        var trim = QueueCommands.Trim(new PartitionTrim(Id, leaving.EndOffset));
        return new DelayStep(region, trim, deliveries, leaving.Discarded);
    }

    private byte[] PlanMove(LeavingMessages leaving, IDelayTargets targets, long now)
    {
        var stages = new SortedDictionary<int, List<BatchMessage>>();
        foreach (var one in leaving.Messages)
        {
            var waiting = stage == 0 ? Start(one) : one;
            var next = DelayedTopic.StageFor(Math.Max(0, waiting?.Timestamp ?? 0) - now);
            if ((next == DelayedTopic.DueStage && waiting is { } due ? Wrap(due, targets) : waiting) is not { } message)
            {
                leaving.Discarded++;
                continue;
            }

            stages.TryAdd(next, []);
            stages[next].Add(message);
        }

        var batches = stages.Select(
            next => new PartitionBatch(DelayedTopic.StageOf(partition, next.Key), BatchWriter.Write(next.Value, now)));
        return QueueCommands.Move(Id, leaving.StartOffset, leaving.EndOffset, [.. batches]);
    }

    private static BatchMessage? Start(BatchMessage sent) => DelayedTopic.FindDueTime(sent) is { } due
        ? sent.Without(DelayedTopic.DelayHeader, DelayedTopic.AtHeader) with { Timestamp = due }
        : null;

    private static BatchMessage? Wrap(BatchMessage due, IDelayTargets targets)
    {
        if (due.FindText(DelayedTopic.TopicHeader) is not { } name || targets.FindTopic(name) is not { } topic)
        {
            return null;
        }

        // A topic that was deleted and created again can have fewer partitions.
        var number = DelayedTopic.FindPartition(due, topic.Partitions) ?? KeyPartitions.Of(due, topic.Partitions);
        var target = new byte[12];
        new FieldWriter(target).Partition(new PartitionId(topic.Id, number));
        return due.Without(DelayedTopic.TopicHeader, DelayedTopic.PartitionHeader).With(TargetHeader, target);
    }

    // Returns a message of the due stage as its topic gets it, and the partition there.
    private static (PartitionId Target, BatchMessage Message) Unwrap(BatchMessage due)
    {
        var reader = ByteReader.OfSpan(due.FindHeader(TargetHeader).GetValueOrDefault().Span);
        return (reader.Partition(), due.Without(TargetHeader));
    }

    // A batch from the future was moved by a leader with a wrong clock. It is moved again, or it would block the stage.
    private long LeaveTime((long Offset, long Entered, long Due) batch, long now) =>
        stage is 0 or DelayedTopic.DueStage || batch.Entered > now
            ? now
            : Math.Min(batch.Entered + DelayedTopic.WaitMillisecondsOf(stage), batch.Due);
}
