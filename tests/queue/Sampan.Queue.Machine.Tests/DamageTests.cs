using Sampan.Base;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine.Repairs;
using Sampan.Queue.Machine.Tests.Fixture;

namespace Sampan.Queue.Machine.Tests;

public sealed class DamageTests
{
    // The first file has four batches of 520 bytes, and then its index.
    [Theory]
    [InlineData(527)]
    [InlineData(530)]
    [InlineData(533)]
    [InlineData(536)]
    [InlineData(580)]
    [InlineData(900)]
    public void Damaged_batch_is_repaired_while_the_replica_continues(int position)
    {
        using var leader = Filled(11);
        using var replica = Filled(10);
        replica.FlipBit("7-0-0", position);
        Assert.Equal(1, replica.Read(0).Read.NextOffset);
        var thrown = Assert.Throws<StorageDamagedException>(() => replica.Read(1));
        Assert.Contains("7-0-0", thrown.Message, StringComparison.Ordinal);
        Assert.Equal(leader.Read(2).Bytes, replica.Read(2).Bytes);
        replica.Append(new TestBatch(1, 450));
        Assert.True(replica.Checkpoint());

        Assert.True(Repair(replica, leader).IsRepaired);
        AssertIntact(replica, leader);
    }

    [Fact]
    public void Repair_takes_each_batch_from_any_copy_and_continues_after_a_lost_one()
    {
        using TestReplica replica = Filled(10), first = Filled(10), second = Filled(10), expected = Filled(10);
        Array.ForEach([100, 600, 1600], position => replica.FlipBit("7-0-0", position));
        Array.ForEach([700, 1200], position => first.FlipBit("7-0-0", position));
        Array.ForEach([3, 1200, 1700], position => second.FlipBit("7-0-0", position));
        Check(replica);
        Assert.Equal(1, Repair(replica, first).LostOffset);
        Assert.Equal(expected.Read(2).Bytes, replica.Read(2).Bytes);
        Assert.True(Repair(replica, first, second).IsRepaired);
        AssertIntact(replica, expected);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(1_400_000)]
    public void Large_batch_is_repaired_from_several_answers(int position)
    {
        using TestReplica replica = Filled(1), intact = Filled(1);
        var batch = new TestBatch(1, 1_500_000).Encode();
        Array.ForEach([replica, intact], one => one.Upload(new(TestReplica.First, batch)));
        replica.Checkpoint();
        replica.FlipBit("large-1", position);
        Check(replica);
        Assert.Equal(1, Repair(replica).LostOffset);
        Assert.Throws<StorageDamagedException>(() => replica.Read(1));
        Assert.True(Repair(replica, intact).IsRepaired);
        AssertIntact(replica, intact);
    }

    [Fact]
    public void Index_checkpoint_and_a_deleted_open_file_need_no_other_replica()
    {
        using TestReplica replica = Filled(10), expected = Filled(10);
        replica.FlipBit("7-0-0", 2090);
        Assert.Equal(expected.Read(2).Bytes, replica.Read(2).Bytes);
        Assert.True(Repair(replica).IsRepaired);

        replica.FlipBit("state", 40);
        replica.Disk.DeleteFile("/queue/q1/7-0-8");
        Check(replica);
        Assert.True(Repair(replica).IsRepaired);
        Assert.True(replica.Machine.IsCheckpointDue(Instant.Zero));
        replica.Checkpoint();
        AssertIntact(replica, expected);
    }

    [Fact]
    public void Valid_batch_of_another_file_is_replaced_from_a_whole_copy()
    {
        using TestReplica replica = Filled(10), damaged = Filled(10), intact = Filled(10);
        using (var file = replica.Disk.Open("/queue/q1/7-0-0", FileOpenMode.ReadWrite))
        {
            file.Write(0, new TestBatch(1, 450, 12345).StoredAt(0));
        }

        damaged.FlipBit("7-0-0", 900);
        Check(replica);
        Assert.False(Repair(replica, damaged).IsRepaired);
        Assert.True(Repair(replica, damaged, intact).IsRepaired);
        AssertIntact(replica, intact);
    }

    [Fact]
    public void Missing_file_and_the_marker_of_an_earlier_release_discard_no_other_file()
    {
        using TestReplica stopped = Filled(10), leader = Filled(14);
        stopped.Disk.DeleteFile("/queue/q1/7-0-4");
        stopped.Disk.Open("/queue/q1/damaged", FileOpenMode.CreateNew).Dispose();
        using var replica = new TestReplica(stopped.Disk.Kill());
        Assert.Equal(leader.Read(0).Bytes, replica.Read(0).Bytes);
        replica.CatchUp(leader);
        Assert.True(replica.Checkpoint());
        Assert.True(Repair(replica, leader).IsRepaired);
        AssertIntact(replica, leader);
    }

    [Fact]
    public void Repair_does_not_create_a_trimmed_file_again()
    {
        using TestReplica replica = Filled(10), leader = Filled(10);
        replica.FlipBit("7-0-0", 100);
        Check(replica);
        var repair = replica.Machine.BeginRepair("7-0-0", sources: 1);
        Assert.NotNull(repair);
        foreach (var request in repair.Run().OfType<CopyRequest>())
        {
            repair.Answer = leader.Factory.ReadCopy(TestReplica.Group, "7-0-0", request.PositionBytes);
            replica.Trim(8);
            replica.Checkpoint();
        }

        Assert.Equal(["7-0-8", "state"], replica.Names);
        Assert.Empty(replica.Machine.Upkeep.GetDamaged());
        Assert.Empty(leader.Factory.ReadCopy(TestReplica.Group, "../q1/state", 0));
    }

    [Fact]
    public void Damaged_checkpoint_at_the_start_needs_a_snapshot_but_no_batches()
    {
        using TestReplica damaged = Filled(10), leader = Filled(10);
        damaged.FlipBit("state", 40);
        using var replica = new TestReplica(damaged.Disk.Kill());
        Assert.Contains("state", replica.Machine.StartProblem, StringComparison.Ordinal);
        Assert.Contains("damaged", replica.Names, StringComparer.Ordinal);
        Assert.Equal(0, replica.CatchUp(leader));
        replica.AssertEquals(leader);
    }

    [Fact]
    public void Files_that_a_rescue_keeps_are_moved_aside_also_after_a_restart()
    {
        using var kept = Filled(1);
        kept.Factory.Keep(TestReplica.Group);
        using var replica = kept.AfterPowerCut();
        replica.Factory.Delete(TestReplica.Group);
        Assert.Equal(["7-0-0", "keep", "state"], replica.Disk.List("/queue/q1-damaged-1"));
    }

    [Fact]
    public void Sender_finds_its_damage_after_the_receiver_has_refused_the_file()
    {
        using var leader = Filled(3);
        using var follower = Filled(1);
        leader.FlipBit("7-0-0", 100);
        leader.FlipBit("7-0-0", 1200);
        Assert.Throws<StorageDamagedException>(() => follower.CatchUp(leader));
        Assert.Empty(leader.Failures);
        Assert.Throws<StorageDamagedException>(() => follower.CatchUp(leader));
        Assert.Single(leader.Failures);

        using var other = Filled(3);
        follower.CatchUp(other);
        follower.AssertEquals(other);
    }

    private static void Check(TestReplica replica) => Assert.True(replica.Machine.Upkeep.Check().Sum() > 0);

    private static FileRepair Repair(TestReplica replica, params TestReplica[] sources)
    {
        var name = Assert.Single(replica.Machine.Upkeep.GetDamaged()).Name;
        var repair = replica.Machine.BeginRepair(name, sources.Length);
        Assert.NotNull(repair);
        foreach (var (source, position) in repair.Run().OfType<CopyRequest>())
        {
            repair.Answer = sources[source].Factory.ReadCopy(TestReplica.Group, name, position);
        }

        return repair;
    }

    private static void AssertIntact(TestReplica replica, TestReplica expected)
    {
        Assert.Empty(replica.Machine.Upkeep.GetDamaged());
        using var restarted = replica.AfterPowerCut();
        Check(restarted);
        restarted.AssertEquals(expected);
    }

    private static TestReplica Filled(int batches)
    {
        var replica = new TestReplica();
        for (var i = 0; i < batches; i++)
        {
            replica.Append(new TestBatch(1, 450));
        }

        replica.Checkpoint();
        return replica;
    }
}
