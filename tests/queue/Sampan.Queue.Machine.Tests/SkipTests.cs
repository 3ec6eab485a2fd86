using Sampan.Queue.Machine.State;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.TestSupport;

namespace Sampan.Queue.Machine.Tests;

/// <summary>Purpose: the commands of old logs store the same gaps as when they were written.</summary>
public sealed class SkipTests
{
    private const long Gap = 1_000_000_000;

    private static readonly PartitionId _unknown = new(7, 1);

    [Fact]
    public void A_gap_keeps_its_format()
    {
        using var replica = new TestReplica();
        replica.Apply(StoredGaps.Read("skip-at-3"));
        var gap = Convert.ToHexString(replica.Disk.Peek("/queue/q1/7-0-3").AsSpan(0, RecordBatch.HeaderBytes));
        Assert.Equal("0000000000000003" + "00000031" + "00000000" + "02", gap[..34]);
        Assert.Equal("0000" + "3B9AC9FF" + new string('F', 60) + "00000000", gap[42..]);
    }

    [Fact]
    public void Gaps_are_read_across_and_not_counted_also_after_a_restart_and_a_transfer()
    {
        using var before = new TestReplica();
        before.Append(new TestBatch(3));
        before.Apply(StoredGaps.Read("skip-unknown"));
        Assert.Equal(Gap + 3, before.Append(new TestBatch(2)).Offset);
        Assert.Equal(Gap, before.Append(new TestBatch(1), _unknown).Offset);
        before.Apply(StoredGaps.Read("skip"));
        before.Checkpoint();
        using var restarted = before.AfterPowerCut();
        using var replica = new TestReplica();
        replica.CatchUp(restarted);
        replica.AssertEquals(restarted);

        Assert.Equal(new TestBatch(2).StoredAt(Gap + 3), replica.Read(9).Bytes);
        Assert.Equal(Gap + 3, replica.Machine.FindTimestamp(TestReplica.First, 0, fromOffset: 3));
        var statuses = QueueQueries.ParsePartitions(
            QueueQueries.Answer(replica.Machine, QueueQueries.Partitions(7)).Span);
        Assert.Equal([5, 1], statuses.Select(status => status.CountFrom(0)));
        Assert.Equal(
            [3, 2, 2, 1, 0, 0], ((long[])[2, 3, 500, Gap + 4, Gap + 9, 3 * Gap]).Select(statuses[0].CountFrom));

        replica.Trim(500);
        Assert.Equal(2, replica.Machine.GetStatus(TestReplica.First).CountFrom(0));
    }

    [Fact]
    public void After_a_recovery_offsets_continue_at_the_time()
    {
        const long Now = 1_767_225_600_000_000;
        using var before = new TestReplica();
        before.Append(new TestBatch(3));
        before.Apply(StoredGaps.Read("skip-to-clock"));
        var first = before.Append(new TestBatch(2)).Offset;
        Assert.InRange(first, Now, Now + 10_000_000);
        before.Checkpoint();
        using var restarted = before.AfterPowerCut();
        using var replica = new TestReplica();
        replica.CatchUp(restarted);

        Assert.Equal(first + 2, replica.Read(9).Read.NextOffset);
        var status = replica.Machine.GetStatus(TestReplica.First);
        Assert.Equal([5, 2, 1], ((long[])[0, 9, first + 1]).Select(status.CountFrom));
    }

    [Fact]
    public void Only_a_partition_without_a_batch_begins_at_the_time()
    {
        using var replica = new TestReplica();
        var command = StoredGaps.Read("begin-at-clock");
        replica.Append(new TestBatch(3));
        replica.Apply(command);
        var first = replica.Append(new TestBatch(1), _unknown).Offset;
        replica.Apply(command);

        Assert.InRange(first, 1_000_000 * Gap, 1L << 53);
        Assert.Equal(first + 1, replica.Append(new TestBatch(1), _unknown).Offset);
        Assert.Equal(3, replica.Append(new TestBatch(1)).Offset);
    }

    [Fact]
    public void A_restored_state_keeps_its_format()
    {
        var stored = QueueState.Join(
            [Convert.FromHexString("53515354" + "02000000" + new string('0', 32) + "01" + "00000000" + "00000000")]);
        Assert.True(QueueState.Decode(stored)?.IsRestored);
        Assert.Equal(stored, QueueState.Join(new QueueState { IsRestored = true }.Freeze().Parts));
    }

    [Fact]
    public void An_empty_region_answers_every_earlier_offset()
    {
        const long FirstOffset = 5 * Gap;
        using var before = new TestReplica();
        before.Apply(QueueCommands.Drop(8));
        before.Apply(StoredGaps.Read("skip-empty-region"));
        before.Append(new TestBatch(1));
        before.Trim(7);
        before.Checkpoint();
        using var replica = before.AfterPowerCut();

        var read = replica.Read(2 * Gap).Read;
        Assert.Equal((QueueOutcome.Done, FirstOffset + Gap + 1), (read.Outcome, read.NextOffset));
        Assert.Equal(1, Assert.Single(replica.Machine.GetPartitions()).CountFrom(0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Producers_continue_once_with_any_number_and_their_retries_are_recognized(bool hasGap)
    {
        using var before = new TestReplica();
        for (var sequence = 0; sequence < 5; sequence++)
        {
            Send(before, producer: 20, sequence);
        }

        var command = hasGap ? StoredGaps.Read("skip-producers") : QueueCommands.Jump(lastProducer: 10);
        before.Apply(command);
        before.Apply(command);
        before.Checkpoint();
        using var replica = before.AfterPowerCut();

        Assert.Equal(QueueOutcome.Duplicate, Send(replica, producer: 20, sequence: 0));
        Assert.Equal(QueueOutcome.Done, Send(replica, producer: 20, sequence: 9));
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, producer: 20, sequence: 11));
        Assert.Equal(QueueOutcome.Done, Send(replica, producer: 10, sequence: 9));
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, producer: 11, sequence: 9));
    }

    private static QueueOutcome Send(TestReplica replica, long producer, int sequence) =>
        replica.Append(new TestBatch(1) { Producer = (producer, 0, sequence) }).Outcome;
}
