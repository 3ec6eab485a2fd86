using Sampan.Queue.Machine.Tests.Fixture;

namespace Sampan.Queue.Machine.Tests;

public sealed class ProducerTests
{
    [Fact]
    public void Last_five_batches_are_recognized_also_after_a_restart()
    {
        using var before = new TestReplica();
        for (var i = 0; i < 6; i++)
        {
            Assert.Equal(QueueOutcome.Done, Send(before, 1, 0, 2 * i));
        }

        before.Checkpoint();
        using var replica = before.AfterPowerCut();
        for (var i = 1; i < 6; i++)
        {
            var result = replica.Append(new TestBatch(2) { Producer = (1, 0, 2 * i) });
            Assert.Equal(new PartitionResult(QueueOutcome.Duplicate, 2 * i, 0), result);
        }

        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 1, 0, 0));
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 1, 0, 13));
        Assert.Equal(12, replica.Machine.GetStatus(TestReplica.First).EndOffset);
        Assert.Equal(QueueOutcome.Done, Send(replica, 1, 0, 12));
    }

    [Fact]
    public void New_producer_and_new_epoch_begin_with_number_0()
    {
        using var replica = new TestReplica();
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 1, 0, 2));
        Assert.Empty(replica.Machine.GetPartitions());
        Assert.Equal(QueueOutcome.Done, Send(replica, 1, 0, 0));
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 1, 1, 2));
        Assert.Equal(QueueOutcome.Done, Send(replica, 1, 1, 0));
        Assert.Equal(QueueOutcome.OldEpoch, Send(replica, 1, 0, 2));
    }

    [Fact]
    public void Expired_producer_continues_anywhere_and_its_numbers_wrap()
    {
        using var replica = new TestReplica();
        Send(replica, 5, 0, 0);
        replica.TimeTicks += TimeSpan.TicksPerHour * 23;
        Assert.Equal(QueueOutcome.Duplicate, Send(replica, 5, 0, 0));

        replica.TimeTicks += TimeSpan.TicksPerHour * 2;
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 6, 0, 2));
        Assert.Equal(QueueOutcome.Done, Send(replica, 5, 0, int.MaxValue));
        Assert.Equal(QueueOutcome.OutOfOrderSequence, Send(replica, 5, 0, 0));
        Assert.Equal(QueueOutcome.Done, Send(replica, 5, 0, 1));
    }

    [Fact]
    public void Oldest_producer_expires_early_above_the_limit()
    {
        using var replica = new TestReplica(options: TestReplica.Small with { ProducersMax = 2 });
        foreach (var id in (long[])[2, 1, 3])
        {
            replica.TimeTicks++;
            Send(replica, id, 0, 0);
        }

        Assert.Equal(QueueOutcome.Duplicate, Send(replica, 1, 0, 0));
        Assert.Equal(QueueOutcome.Done, Send(replica, 2, 0, 50));
    }

    [Fact]
    public void Largest_topic_is_refused_first_and_forgets_its_oldest_producers()
    {
        const int Limit = 10;
        using var replica = new TestReplica();
        var (counts, other) = (replica.Machine.State.Producers, new PartitionId(8, 0));
        var careful = new TestBatch(2) { Producer = (1, 0, 0) };
        replica.Append(careful, other);
        var idleBefore = replica.TimeTicks + 1;
        for (var id = 1; id <= 8; id++)
        {
            replica.TimeTicks++;
            Send(replica, id, 0, 0);
        }

        Assert.False(counts.Admits(TestReplica.First, 9, Limit));
        Assert.True(counts.Admits(TestReplica.First, 8, Limit));
        Assert.True(counts.Admits(other, 9, Limit));
        Assert.False(counts.Admits(other, 9, Limit - 1));
        Assert.Empty(counts.PlanForgetting(Limit, idleBefore));

        replica.Checkpoint();
        replica.Apply(Assert.Single(counts.PlanForgetting(Limit, long.MaxValue)));
        Assert.Equal((4, 7), counts.GetUse());
        replica.Checkpoint();
        using var restarted = replica.AfterPowerCut();
        Assert.Equal((4, 7), restarted.Machine.State.Producers.GetUse());
        Assert.Equal(QueueOutcome.Duplicate, restarted.Append(careful, other).Outcome);
        Assert.Equal(QueueOutcome.Duplicate, Send(restarted, 6, 0, 0));
        Assert.Equal(QueueOutcome.Done, Send(restarted, 5, 0, 2));
        restarted.Apply(QueueCommands.Drop(7));
        Assert.Equal((1, 8), restarted.Machine.State.Producers.GetUse());
    }

    private static QueueOutcome Send(TestReplica replica, long id, short epoch, int sequence) =>
        replica.Append(new TestBatch(2) { Producer = (id, epoch, sequence) }).Outcome;
}
