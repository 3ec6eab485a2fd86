using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Tests.Fixture;
using Sampan.Testing.Files;

namespace Sampan.Queue.Machine.Tests;

public sealed class TransferTests
{
    private readonly List<byte[]> _log = TestReplica.RandomLog(4, 60);

    [Fact]
    public void Replica_gets_only_the_bytes_that_it_lacks()
    {
        using var leader = new TestReplica();
        using var follower = new TestReplica();
        for (var i = 0; i < 30; i++)
        {
            leader.Append(new TestBatch(1, 200));
            if (i < 12)
            {
                follower.Append(new TestBatch(1, 200));
            }
        }

        Assert.Equal(leader.Machine.SizeBytes - follower.Machine.SizeBytes, follower.CatchUp(leader));
        Assert.True(follower.Machine.IsCheckpointDue(Base.Instant.Zero));
        Assert.Equal(leader.Append(new TestBatch(1)), follower.Append(new TestBatch(1)));
        follower.AssertEquals(leader);
    }

    [Fact]
    public void Power_cut_at_any_call_of_a_transfer_leaves_nothing_wrong()
    {
        using var leader = new TestReplica().Follow(_log);
        using var snapshot = new MemorySnapshot(leader.Machine);
        leader.Checkpoint();
        var isComplete = false;
        for (var call = 1; !isComplete; call++)
        {
            using var crashed = new TestReplica().Follow(_log, 15);
            crashed.Checkpoint();
            crashed.Follow(_log, 25).Disk.CrashAt(crashed.Disk.CallCount + call, CrashPoint.After);
            var thrown = Record.Exception(() => crashed.Receive(leader, snapshot));
            isComplete = thrown is null;
            Assert.True(thrown is null or SimulatedCrashException);
            for (var seed = 0UL; seed < (isComplete ? 20UL : 2UL); seed++)
            {
                using var replica = new TestReplica(crashed.Disk.Clone().Crash(new Base.Prng(seed)));
                if (!isComplete)
                {
                    replica.Receive(leader, snapshot);
                }

                replica.Machine.Install(snapshot);
                replica.AssertEquals(leader);
                replica.Checkpoint();
                Assert.Equal(leader.Names, replica.Names);
            }
        }
    }

    [Fact]
    public void Broken_transfer_continues_with_the_incomplete_file_also_after_a_restart()
    {
        using var leader = new TestReplica().Follow(_log);
        using var snapshot = new MemorySnapshot(leader.Machine);
        using var follower = new TestReplica();
        var sent = follower.Receive(leader, snapshot, leader.Machine.SizeBytes * 3 / 4);
        using var restarted = new TestReplica(follower.Disk.Clone().Kill());
        var rest = follower.CatchUp(leader);

        Assert.InRange(sent + rest - leader.Machine.SizeBytes, 0, 3400);
        Assert.Equal(rest, restarted.CatchUp(leader));
        restarted.AssertEquals(leader);
    }

    [Fact]
    public void Bytes_that_a_failed_sync_has_left_in_the_cache_do_not_count_as_durable_after_a_restart()
    {
        using var leader = new TestReplica().Follow(_log);
        using var snapshot = new MemorySnapshot(leader.Machine);
        for (var seed = 0UL; seed < 20; seed++)
        {
            using var failed = new TestReplica(new SimulatedFileSystem(new Base.Prng(seed)));
            failed.Disk.AddFault(new FileFault { Kind = FileCallKind.SyncData });
            Assert.Throws<FileSystemException>(() => failed.Receive(leader, snapshot));
            using var restarted = new TestReplica(failed.Disk.Kill());
            restarted.Receive(leader, snapshot);

            using var replica = restarted.AfterPowerCut();
            replica.Machine.Install(snapshot);
            replica.AssertEquals(leader);
        }
    }

    [Fact]
    public void No_checkpoint_succeeds_after_a_transfer_got_the_error_of_a_sync()
    {
        using var leader = new TestReplica().Follow(_log);
        using var follower = new TestReplica().Follow(_log, 30);
        follower.Disk.AddFault(new FileFault { Kind = FileCallKind.SyncData });
        Assert.Throws<FileSystemException>(() => follower.CatchUp(leader));
        Assert.False(follower.Checkpoint());
        Assert.Equal(0UL, follower.Machine.DurableIndex);
    }

    [Fact]
    public void Own_snapshot_can_be_installed_after_a_power_cut()
    {
        using var expected = new TestReplica().Follow(_log);
        using var crashed = new TestReplica().Follow(_log);
        using var snapshot = new MemorySnapshot(crashed.Machine);
        using var replica = crashed.AfterPowerCut();
        replica.Machine.Install(snapshot);
        replica.AssertEquals(expected);

        using var empty = new TestReplica();
        Assert.Throws<StorageDamagedException>(() => empty.Machine.Install(snapshot));
    }

    [Fact]
    public void Sender_keeps_its_files_during_a_transfer_and_sends_no_others()
    {
        using var leader = new TestReplica();
        leader.Append(new TestBatch(1));
        using var snapshot = new MemorySnapshot(leader.Machine);
        using (var source = leader.Factory.OpenAttached(TestReplica.Group, snapshot))
        {
            Assert.NotNull(source);
            leader.Trim(-1);
            leader.Checkpoint();
            var batch = new byte[new TestBatch(1).Encode().Length];
            source.Read("7-0-0", 0, batch);
            Assert.Equal(new TestBatch(1).StoredAt(0), batch);
            Assert.Throws<StorageDamagedException>(() => source.Read("7-0-0", 1, batch));
            Assert.Throws<StorageDamagedException>(() => source.Read("state", 0, new byte[1]));
        }

        leader.Checkpoint();
        Assert.Throws<StorageDamagedException>(() => leader.Factory.OpenAttached(TestReplica.Group, snapshot));
        Assert.Empty(leader.Failures);
    }

    [Fact]
    public void Full_disk_ends_only_the_transfer()
    {
        using var leader = new TestReplica().Follow(_log);
        using var follower = new TestReplica();
        follower.Disk.CapacityBytes = follower.Disk.UsedBytes + 4096;
        Assert.Throws<StorageFullException>(() => follower.CatchUp(leader));
        follower.Disk.CapacityBytes = long.MaxValue;
        follower.CatchUp(leader);
        follower.AssertEquals(leader);
    }
}
