using Sampan.MultiRaft.Abstractions;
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
    [InlineData(2090)]
    public void Damaged_file_stops_the_store_and_only_that_file_is_sent_again(int position)
    {
        using var leader = Filled(10);
        using var damaged = Filled(10);
        using var own = new MemorySnapshot(damaged.Machine);
        damaged.FlipBit("7-0-0", position);
        var thrown = Assert.Throws<StorageDamagedException>(() => damaged.Read(1));
        Assert.Same(thrown, Assert.Single(damaged.Failures));
        Assert.Contains("7-0-0", thrown.Message, StringComparison.Ordinal);

        using var replica = damaged.AfterPowerCut();
        Assert.Equal(0UL, replica.Machine.AppliedIndex);
        Assert.NotNull(replica.Machine.StartProblem);
        Assert.Throws<StorageDamagedException>(() => replica.Machine.Install(own));
        Assert.Equal(leader.Disk.Peek("/queue/q1/7-0-0").Length, replica.CatchUp(leader));
        replica.Checkpoint();
        using var repaired = replica.AfterPowerCut();
        repaired.AssertEquals(leader);
    }

    [Theory]
    [InlineData("state")]
    [InlineData("7-0-4")]
    public void Damage_at_the_start_discards_the_checkpoint_until_the_files_are_checked(string name)
    {
        using var leader = Filled(10);
        using var damaged = Filled(10);
        if (name is "state")
        {
            damaged.FlipBit(name, 40);
        }
        else
        {
            damaged.Disk.DeleteFile("/queue/q1/" + name);
        }

        using var replica = new TestReplica(damaged.Disk.Kill());
        Assert.Contains(name, replica.Machine.StartProblem, StringComparison.Ordinal);
        Assert.Contains("damaged", replica.Names, StringComparer.Ordinal);
        Assert.Equal(name is "state" ? 0 : leader.Disk.Peek("/queue/q1/" + name).Length, replica.CatchUp(leader));
        replica.AssertEquals(leader);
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
