using Sampan.Base;
using Sampan.Io;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Testing.Files;

namespace Sampan.Queue.Machine.Tests;

public sealed class CheckpointTests
{
    [Theory]
    [InlineData(CrashPoint.Midway, false)]
    [InlineData(CrashPoint.After, false)]
    [InlineData(CrashPoint.After, true)]
    internal void Power_cut_at_any_call_loses_nothing_that_was_reported_as_durable(CrashPoint point, bool isKilledFirst)
    {
        var log = TestReplica.RandomLog(2, 40);
        using var expected = new TestReplica();
        var setupCalls = expected.Disk.CallCount;
        Run(expected, log);
        var calls = expected.Disk.CallCount;
        for (var call = setupCalls + 1; call <= calls; call++)
        {
            using var crashed = new TestReplica();
            crashed.Disk.CrashAt(call, point);
            Assert.Throws<SimulatedCrashException>(() => Run(crashed, log));
            using var last = isKilledFirst ? new TestReplica(crashed.Disk.Kill()) : crashed;
            using var replica = last.AfterPowerCut((ulong)call);

            Assert.Null(replica.Machine.StartProblem);
            Assert.InRange(replica.Machine.AppliedIndex, last.Machine.DurableIndex, crashed.Machine.AppliedIndex);
            Run(replica, log);
            replica.AssertEquals(expected);
            Assert.Equal(expected.Names, replica.Names);
        }
    }

    [Fact]
    public void Small_files_of_a_partition_that_often_becomes_empty_do_not_pile_up()
    {
        using var replica = new TestReplica();
        for (var i = 0; i < 100; i++)
        {
            replica.Append(new TestBatch(1));
            replica.Trim(-1);
            Assert.True(!replica.Machine.IsCheckpointDue(Instant.Zero) || replica.Checkpoint());
            Assert.InRange(replica.Names.Count, 1, 32);
        }
    }

    [Fact]
    public void Checkpoint_is_due_after_enough_bytes_or_time()
    {
        using var replica = new TestReplica(
            options: TestReplica.Small with { CheckpointBytes = 1000, CheckpointPartitionBytes = 500 });
        var (machine, later) = (replica.Machine, Instant.Zero.After(TimeSpan.FromHours(1)));
        Assert.False(machine.IsCheckpointDue(Instant.Zero));
        Assert.Null(machine.PrepareCheckpoint());
        replica.Append(new TestBatch(1, 1200));
        Assert.False(machine.IsCheckpointDue(later));
        replica.Append(new TestBatch(1, 200));
        Assert.True(machine.IsCheckpointDue(later));

        var checkpoint = machine.PrepareCheckpoint();
        replica.Append(new TestBatch(1));
        Assert.Null(machine.PrepareCheckpoint());
        Assert.Equal(0UL, machine.DurableIndex);
        Assert.True(checkpoint?.Write());
        Assert.Equal(2UL, machine.DurableIndex);
        Assert.False(machine.IsCheckpointDue(later));
        Assert.True(machine.IsCheckpointDue(later.After(TimeSpan.FromMinutes(1))));
    }

    [Fact]
    public void Checkpoint_is_due_at_once_if_it_frees_much_space()
    {
        using var replica = new TestReplica(options: TestReplica.Small with { CheckpointBytes = 32_000 });
        replica.Append(new TestBatch(1, 1000));
        replica.Trim(-1);
        Assert.False(replica.Machine.IsCheckpointDue(Instant.Zero));
        replica.Append(new TestBatch(1, 1000));
        replica.Apply(QueueCommands.Drop(TestReplica.First.Topic));
        Assert.True(replica.Machine.IsCheckpointDue(Instant.Zero));
    }

    [Fact]
    public void Full_disk_postpones_a_checkpoint_and_its_deletions()
    {
        using var replica = new TestReplica();
        replica.Append(new TestBatch(1));
        replica.Trim(-1);
        replica.Disk.CapacityBytes = replica.Disk.UsedBytes;
        Assert.False(replica.Checkpoint());
        Assert.Equal(0UL, replica.Machine.DurableIndex);
        Assert.Contains("7-0-0", replica.Names, StringComparer.Ordinal);

        replica.Disk.CapacityBytes = long.MaxValue;
        Assert.True(replica.Machine.IsCheckpointDue(Instant.Zero));
        Assert.True(replica.Checkpoint());
        Assert.Equal(["state"], replica.Names);
        Assert.Empty(replica.Failures);
    }

    [Fact]
    public void Commands_wait_for_a_full_disk_while_batches_are_read()
    {
        var log = TestReplica.RandomLog(3, 60);
        var (disk, waits) = (new SimulatedFileSystem(new Prng(1)) { CapacityBytes = 0 }, 0);
        disk.AddFault(new FileFault { Kind = FileCallKind.CreateDirectory, Failure = FileFailure.NoSpace });
        disk.AddFault(new FileFault { Kind = FileCallKind.Open, Nth = 5, Failure = FileFailure.TooManyOpen });
        using var replica = new TestReplica(disk);
        replica.WaitForDisk = () =>
        {
            replica.ReadAll(TestReplica.First);
            disk.CapacityBytes += 2048;
            return ++waits < 1000;
        };

        using var expected = new TestReplica().Follow(log);
        replica.Follow(log).AssertEquals(expected);
        Assert.InRange(waits, 10, 100);
    }

    [Fact]
    public void Store_that_stops_while_a_command_waits_continues_at_its_next_start()
    {
        var log = TestReplica.RandomLog(3, 60);
        using var full = new TestReplica().Follow(log, 20);
        full.Checkpoint();
        full.Disk.CapacityBytes = full.Disk.UsedBytes + 4096;
        Assert.Equal(FileFailure.NoSpace, Assert.Throws<FileSystemException>(() => full.Follow(log)).Failure);
        full.Disk.CapacityBytes = long.MaxValue;
        Assert.Null(full.Machine.PrepareCheckpoint());
        Assert.Single(full.Failures);

        using var replica = new TestReplica(full.Disk.Kill()).Follow(log);
        using var expected = new TestReplica().Follow(log);
        replica.AssertEquals(expected);
    }

    [Theory]
    [InlineData(FileCallKind.SyncData)]
    [InlineData(FileCallKind.Sync)]
    [InlineData(FileCallKind.SyncDirectory)]
    internal void Failed_sync_stops_the_store_and_is_not_repeated(FileCallKind kind)
    {
        using var replica = new TestReplica();
        replica.Append(new TestBatch(1));
        replica.Disk.AddFault(new FileFault { Kind = kind });
        Assert.False(replica.Checkpoint());
        Assert.IsType<FileSystemException>(Assert.Single(replica.Failures));
        Assert.Null(replica.Machine.PrepareCheckpoint());
        Assert.Equal(0UL, replica.Machine.DurableIndex);
    }

    [Fact]
    public void File_is_deleted_only_after_its_last_reader()
    {
        using var replica = new TestReplica();
        replica.Append(new TestBatch(1));
        replica.Disk.Calling = _ =>
        {
            replica.Disk.Calling = null;
            replica.Trim(-1);
            replica.Checkpoint();
        };
        Assert.Equal(new TestBatch(1).StoredAt(0), replica.Read(0).Bytes);
        Assert.Equal(["7-0-0", "state"], replica.Names);
        Assert.True(replica.Checkpoint());
        Assert.Equal(["state"], replica.Names);
    }

    // Commands are applied between the two halves of each checkpoint.
    private static void Run(TestReplica replica, List<byte[]> log)
    {
        while ((int)replica.Machine.AppliedIndex < log.Count)
        {
            var checkpoint = replica.Follow(log, (int)replica.Machine.AppliedIndex + 6).Machine.PrepareCheckpoint();
            replica.Follow(log, (int)replica.Machine.AppliedIndex + 3);
            Assert.True(checkpoint?.Write());
        }

        replica.Checkpoint();
    }
}
