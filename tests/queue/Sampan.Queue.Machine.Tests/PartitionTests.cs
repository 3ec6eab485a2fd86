using System.Buffers;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Tests.Fixture;

namespace Sampan.Queue.Machine.Tests;

public sealed class PartitionTests
{
    private static PartitionId First => TestReplica.First;

    [Fact]
    public void Batches_get_the_next_offsets_of_their_partition()
    {
        using var replica = new TestReplica();
        var (two, three, other) = (new TestBatch(2), new TestBatch(3), new PartitionId(7, 1));
        var command = QueueCommands.Append(
            new(First, two.Encode()), new(other, two.Encode()), new(First, three.Encode()));
        var proposed = command.ToArray();
        var result = replica.Apply(command);

        Assert.Equal([0, 0, 2], Enumerable.Range(0, 3).Select(i => QueueCommands.ResultAt(result.Span, i).Offset));
        Assert.Equal([.. two.StoredAt(0), .. three.StoredAt(2)], replica.Read(0).Bytes);
        Assert.Equal(two.StoredAt(0), replica.ReadAll(other));
        Assert.Equal([First, other, First], replica.Changed);
        Assert.Equal(proposed, command);
    }

    [Fact]
    public void Every_offset_is_found_in_open_and_closed_files_of_any_batch_size()
    {
        using var replica = new TestReplica(
            options: TestReplica.Small with { FileBytes = 90_000, IndexIntervalBytes = 9000 });
        var batches = Enumerable.Range(0, 240)
            .Select(i => new TestBatch(2, i % 100 == 99 ? 35_000 : i * 2, i)).ToList();
        batches.ForEach(batch => replica.Append(batch));
        Assert.Equal(3, replica.Names.Count);
        for (var offset = 0; offset < 480; offset++)
        {
            var (read, bytes) = replica.Read(offset, maxBytes: 1);
            Assert.True(batches[offset / 2].StoredAt(offset & ~1).AsSpan().SequenceEqual(bytes));
            Assert.Equal(new BatchRead(QueueOutcome.Done, bytes.Length, (offset | 1) + 1, 0, 480), read);
        }

        // A transfer compares the files with the CRCs in the state.
        using var other = new TestReplica();
        other.CatchUp(replica);
    }

    [Fact]
    public void Read_returns_whole_batches_within_its_limit()
    {
        using var replica = new TestReplica();
        var size = new TestBatch(1).Encode().Length;
        Assert.Equal(new BatchRead(QueueOutcome.Done, 0, 0, 0, 0), replica.Read(0).Read);
        Assert.Equal([0, 1, 2], Enumerable.Range(0, 3).Select(_ => replica.Append(new TestBatch(1)).Offset).ToList());

        Assert.Equal(2 * size, replica.Read(0, (3 * size) - 1).Bytes.Length);
        Assert.Equal(
            new BatchRead(QueueOutcome.Done, 0, 1, 0, 3) { OmittedBytes = size },
            replica.Read(1, size - 1, atLeastOne: false).Read);
        Assert.Equal(new BatchRead(QueueOutcome.Done, 0, 3, 0, 3), replica.Read(3).Read);
        Assert.Equal(new BatchRead(QueueOutcome.OffsetOutOfRange, 0, 4, 0, 3), replica.Read(4).Read);
    }

    [Fact]
    public void Trim_hides_messages_and_the_checkpoint_deletes_their_files()
    {
        using var replica = Filled();
        Assert.Equal(new PartitionResult(QueueOutcome.Done, -1, 5), replica.Trim(5));
        Assert.Equal(new PartitionResult(QueueOutcome.Done, -1, 5), replica.Trim(2));
        Assert.Equal(new PartitionResult(QueueOutcome.OffsetOutOfRange, -1, 5), replica.Trim(11));
        Assert.Equal(QueueOutcome.OffsetOutOfRange, replica.Read(4).Read.Outcome);
        Assert.Equal(8, replica.Read(5).Read.NextOffset);
        Assert.Equal(["7-0-0", "7-0-4", "7-0-8"], replica.Names);
        Assert.True(replica.Checkpoint());
        Assert.Equal(["7-0-4", "7-0-8", "state"], replica.Names);

        Assert.Equal(10, replica.Trim(-1).StartOffset);
        Assert.Equal(new PartitionResult(QueueOutcome.Done, 10, 10), replica.Append(new TestBatch(1)));
        Assert.True(replica.Checkpoint());
        Assert.Equal(["7-0-10", "state"], replica.Names);
    }

    [Fact]
    public void Dropped_topic_is_refused_also_after_a_restart()
    {
        using var before = Filled();
        before.Append(new TestBatch(1), new PartitionId(8, 0));
        before.Apply(QueueCommands.Drop(7));
        Assert.Equal(First, before.Changed[^1]);
        before.Checkpoint();

        using var replica = before.AfterPowerCut();
        Assert.Equal(QueueOutcome.TopicDropped, replica.Append(new TestBatch(1), new PartitionId(7, 9)).Outcome);
        Assert.Equal(QueueOutcome.TopicDropped, replica.Trim(0).Outcome);
        Assert.Equal(QueueOutcome.TopicDropped, replica.Read(0).Read.Outcome);
        replica.Checkpoint();
        Assert.Equal(["8-0-0", "state"], replica.Names);
    }

    [Theory]
    [InlineData(-1, -1, null, false)]
    [InlineData(7000, -1, null, false)]
    [InlineData(6999, -1, 4L, false)]
    [InlineData(1999, -1, 8L, true)]
    [InlineData(999, -1, 10L, false)]
    [InlineData(-1, 4000, null, false)]
    [InlineData(-1, 3000, 4L, false)]
    [InlineData(-1, 1, 8L, false)]
    public void Retention_deletes_whole_files_by_the_time_of_the_log(long ageMs, long bytes, long? offset, bool closes)
    {
        using var replica = Filled();
        Assert.Equal(
            offset is null ? null : new PartitionTrim(First, offset.Value, closes),
            replica.Machine.PlanRetention(First, new RetentionLimits(ageMs, bytes), replica.TimeTicks));
    }

    [Theory]
    [InlineData(3, -1, 0)]
    [InlineData(4, -1, 4)]
    [InlineData(9, -1, 8)]
    [InlineData(10, -1, 10)]
    [InlineData(0, 3000, 4)]
    public void A_hold_keeps_old_files_but_not_those_above_the_size(long heldOffset, long bytes, long offset)
    {
        using var replica = Filled();
        var limits = new RetentionLimits(AgeMilliseconds: 999, bytes, heldOffset);
        Assert.Equal(offset, replica.Machine.PlanRetention(First, limits, replica.TimeTicks)?.Offset);
    }

    [Fact]
    public void File_that_a_trim_closes_gets_no_further_batch()
    {
        using var replica = Filled();
        replica.Trim(0, closesFile: true);
        replica.Append(new TestBatch(1));
        Assert.Contains("7-0-10", replica.Names, StringComparer.Ordinal);
        Assert.Equal(10, replica.Read(9).Read.NextOffset);
    }

    [Fact]
    public void Timestamp_finds_the_first_batch_that_reaches_it()
    {
        using var replica = new TestReplica();
        var prng = new Base.Prng(3);
        var timestamps = Enumerable.Range(0, 60).Select(i => (long)i + prng.NextBelow(30)).ToList();
        timestamps.ForEach(timestamp => replica.Append(new TestBatch(1, 60, timestamp)));
        Assert.Equal(timestamps.Max(), replica.Machine.GetStatus(First).MaxTimestamp);
        for (var start = 0; start <= 60; start += 6)
        {
            replica.Trim(start / 2);
            for (var wanted = 0; wanted < 92; wanted++)
            {
                Assert.Equal(
                    timestamps.FindIndex(start, timestamp => timestamp >= wanted),
                    replica.Machine.FindTimestamp(First, wanted, start));
            }
        }

        Assert.Equal(30, replica.Machine.FindTimestamp(First, 0));
    }

    [Fact]
    public void Malformed_command_changes_nothing_and_an_unknown_one_stops_the_region()
    {
        using var replica = new TestReplica();
        var command = QueueCommands.Append(new PartitionBatch(First, new TestBatch(1).Encode()));
        for (var length = 1; length < command.Length; length++)
        {
            Assert.True(replica.Apply(command[..length]).IsEmpty);
        }

        command[^2] ^= 1;
        Assert.Equal(QueueOutcome.Invalid, QueueCommands.ResultAt(replica.Apply(command).Span, 0).Outcome);
        Assert.Equal(QueueOutcome.Invalid, replica.Append(new TestBatch(1), new PartitionId(7, -1)).Outcome);
        Assert.Empty(replica.Names);

        Assert.Null(replica.Factory.NameOf(TestReplica.Group, command));
        Assert.Equal("queue-99", replica.Factory.NameOf(TestReplica.Group, new byte[] { 99 }));
        Assert.Throws<InvalidDataException>(() => replica.Apply([99]));
    }

    [Fact]
    public void Queries_answer_as_local_reads_do()
    {
        using var replica = Filled();
        replica.Append(new TestBatch(1), new PartitionId(8, 0));
        var context = new ReadContext();
        replica.Machine.Read(context, QueueQueries.Partitions(7));
        Assert.Equal([replica.Machine.GetStatus(First)], QueueQueries.ParsePartitions(context.Answer.Span));
        replica.Machine.Read(context, QueueQueries.Partitions(-1));
        var all = QueueQueries.ParsePartitions(context.Answer.Span);
        Assert.Equal(replica.Machine.SizeBytes, all.Sum(status => status.SizeBytes));
        replica.Machine.Read(context, QueueQueries.Batches(First, 5, 1200));
        Assert.Equal(replica.Read(5, 1200).Read, QueueQueries.ParseBatches(context.Answer, out var batches));
        Assert.Equal(replica.Read(5, 1200).Bytes, batches.ToArray());
        Assert.Throws<InvalidDataException>(() => replica.Machine.Read(context, new byte[] { 1 }));
    }

    [Fact]
    public void Store_limits_its_open_files_and_deletion_leaves_none()
    {
        using var replica = new TestReplica().Follow(TestReplica.RandomLog(1, 80));
        Assert.Equal(3, replica.Disk.OpenFiles.Count);
        var checkpoint = replica.Machine.PrepareCheckpoint();
        replica.Factory.Delete(TestReplica.Group);

        Assert.False(checkpoint?.Write());
        Assert.Equal(QueueOutcome.Closed, replica.Read(0).Read.Outcome);
        Assert.Empty(replica.Disk.OpenFiles);
        Assert.Empty(replica.Disk.List("/queue"));
        Assert.Null(replica.Factory.Find(TestReplica.Group));
    }

    [Fact]
    public void The_files_of_a_damaged_replica_are_kept_when_it_is_deleted()
    {
        using var replica = new TestReplica();
        replica.Disk.CreateDirectory("/queue");
        foreach (var aside in (string[])["/queue/q1-damaged-1", "/queue/q1-damaged-2"])
        {
            string[] names = ["7-0-0", "damaged", "state"];
            replica.Disk.CreateDirectory("/queue/q1");
            Array.ForEach(names, name => replica.Disk.Open($"/queue/q1/{name}", Io.FileOpenMode.CreateNew).Dispose());
            replica.Factory.Delete(TestReplica.Group);
            Assert.Empty(replica.Names);
            Assert.Equal(names, replica.Disk.List(aside));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Ten_thousand_partitions_need_less_than_20_MB()
    {
        using var writer = new TestReplica();
        var batch = new TestBatch(1) { Producer = (1, 0, 0) }.Encode();
        writer.Apply(QueueCommands.Append(
            [.. Enumerable.Range(0, 10_000).Select(number => new PartitionBatch(new(7, number), batch))]));
        var stored = State.QueueState.Join(writer.Machine.State.Freeze().Parts);

        // All that is allocated for the state and for its encoded parts is more than what stays.
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(10_001, State.QueueState.Decode(stored)?.Freeze().Parts.Count);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20_000_000);
    }

    [Fact]
    public void Status_follows_each_change_of_the_files()
    {
        var log = TestReplica.RandomLog(6, 200);
        using var replica = new TestReplica();
        foreach (var command in log)
        {
            replica.Apply(command);
            foreach (var partition in replica.Machine.State.Partitions.Values)
            {
                var sizeBytes = partition.Files.Sum(file => (long)file.LengthBytes);
                var timestamp = partition.Files.Max(file => (long?)file.MaxTimestamp) ?? -1;
                Assert.Equal(
                    new(partition.Id, partition.StartOffset, partition.EndOffset, sizeBytes, timestamp),
                    replica.Machine.GetStatus(partition.Id));
            }

            Assert.Equal(replica.Machine.State.Files.Sum(file => (long)file.LengthBytes), replica.Machine.SizeBytes);
        }
    }

    [Fact]
    public void Appends_and_reads_of_real_files_allocate_nothing()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-queue").FullName;
        using (var replica = new TestReplica(new OsFileSystem(), QueueOptions.Default, Path.Combine(folder, "queue")))
        {
            var command = QueueCommands.Append(new PartitionBatch(First, new TestBatch(1, 100).Encode()));
            var (into, cursor, allocated) = (new ArrayBufferWriter<byte>(4096), default(ReadCursor), 0L);
            for (var offset = 0; offset < 300; offset++)
            {
                allocated = offset == 100 ? GC.GetAllocatedBytesForCurrentThread() : allocated;
                replica.Apply(command, isResultWanted: false);
                replica.Machine.ReadBatches(First, offset, 4096, atLeastOne: true, ref cursor, into);
                replica.Changed.Clear();
                into.ResetWrittenCount();
            }

            Assert.Equal(0, GC.GetAllocatedBytesForCurrentThread() - allocated);
            Assert.Equal(300, cursor.Offset);
        }

        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Reads_and_checkpoints_on_other_threads_see_no_damage()
    {
        var folder = Directory.CreateTempSubdirectory("sampan-queue").FullName;
        using (var replica = new TestReplica(new OsFileSystem(), folder: Path.Combine(folder, "queue")))
        {
            var writer = Start(() => replica.Follow(TestReplica.RandomLog(5, 400)));
            await Task.WhenAll(writer, Start(() => Repeat(() => replica.Checkpoint())), Start(() => Repeat(() =>
            {
                replica.Read(replica.Machine.GetStatus(First).StartOffset);
                replica.Read(replica.Machine.GetStatus(First).EndOffset - 1);
            })));
            using var expected = new TestReplica().Follow(TestReplica.RandomLog(5, 400));
            replica.AssertEquals(expected);

            void Repeat(Action step)
            {
                for (var i = 0; i < 1_000_000 && !writer.IsCompleted; i++)
                {
                    step();
                }
            }
        }

        Directory.Delete(folder, recursive: true);

        static async Task Start(Action work)
        {
            var ended = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
            new Thread(() => ended.SetResult(Record.Exception(work))).Start();
            Assert.Null(await ended.Task);
        }
    }

    // Ten batches of one message, one each second, in files that begin at the offsets 0, 4 and 8.
    private static TestReplica Filled()
    {
        var replica = new TestReplica();
        for (var i = 0; i < 10; i++)
        {
            replica.Append(new TestBatch(1, 450));
            replica.TimeTicks += TimeSpan.TicksPerSecond;
        }

        return replica;
    }
}
