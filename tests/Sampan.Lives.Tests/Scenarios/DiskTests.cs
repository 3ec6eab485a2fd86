using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Testing.Workers;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A member with a sick disk does no more harm than a stopped member, and repairs what it can.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class DiskTests(Simulator simulator)
{
    [Fact]
    public Task Faster_members_take_over_from_a_slow_disk() =>
        simulator.RunAsync(world => new Disks(world, Found(world)).SlowOne());

    [Theory]
    [InlineData("disk_stalled")]
    [InlineData("disk_low")]
    public Task The_others_take_over_all_parts_and_name_the_fault(string code) => simulator.RunAsync(world =>
    {
        var admin = Found(world);
        var (cluster, sick) = (admin.Cluster, admin.Cluster.Members[0]);
        sick.Computer.FreePart = code is "disk_low" ? 0.01 : 0.5;
        sick.Computer.Hang(TimeSpan.FromSeconds(code is "disk_low" ? 0 : 60));

        new Disks(world, admin).AwaitHandOver(sick);

        cluster.AssertServes(cluster.Members[1..]);
        Assert.Matches("(?i)member m1", cluster.AwaitProblem(code));
        sick.Computer.FreePart = 0.5;
        cluster.AssertLikeNew();
    });

    [Fact]
    public Task A_leader_refuses_messages_while_the_disk_of_another_replica_is_nearly_full() =>
        simulator.RunAsync(world =>
        {
            var cluster = new Administrator(world).Found(members: 2).UseAllParts().Cluster;
            var (first, full) = (cluster.Members[0], cluster.Members[1]);

            full.Computer.FreePart = 0.069;
            world.Pass(TimeSpan.FromSeconds(15));
            Assert.Contains("KafkaStorageError", first.Call(cluster.Messages.WriteAsync), StringComparison.Ordinal);
            Assert.Null(full.Call(cluster.Transfers.WriteAsync));

            // So small a change would not be reported otherwise.
            full.Computer.FreePart = 0.071;
            world.Pass(TimeSpan.FromSeconds(15));
            Assert.Null(first.Call(cluster.Messages.WriteAsync));
        });

    [Fact]
    public Task A_member_that_has_replaced_damaged_keys_reports_no_damage_after_its_next_start() =>
        simulator.RunAsync(world =>
        {
            var admin = Found(world);
            world.Pass(TimeSpan.FromMinutes(2));

            new Disks(world, admin).DamageKeys();

            admin.Cluster.AssertLikeNew();
        });

    [Fact]
    public Task Equally_slow_disks_keep_their_leaders() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).UseAllParts().Cluster;
        var host = cluster.Members[0].Running!.Core.Host;
        var term = host.StatusOf(RegionNumber.Placement)!.Term;

        // A write can need several syncs. With longer ones, it could take the 3 seconds after which a disk is stalled.
        cluster.Members.ForEach(member => member.Computer.Sync = LatencyRange.Microseconds(300_000, 500_000));
        world.Pass(TimeSpan.FromMinutes(1));

        Assert.Equal(term, host.StatusOf(RegionNumber.Placement)!.Term);
    });

    [Fact]
    public Task The_only_member_for_Kafka_keeps_the_catalog_with_a_nearly_full_disk() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        foreach (var other in admin.Cluster.Members[1..])
        {
            other.Stop();
            other.Flags.Remove("listen-kafka-address");
            other.Flags.Remove("advertise-kafka-address");
            other.Start();
        }

        world.Pass(TimeSpan.FromSeconds(10));
        var core = admin.Cluster.Members[0].Running!.Core;
        var before = core.Host.StatusOf(CatalogAccess.Id)!;
        Assert.True(before.IsLeader);

        admin.Cluster.Members[0].Computer.FreePart = 0.04;
        world.Pass(TimeSpan.FromSeconds(20));

        Assert.Equal(before.Term, core.Host.StatusOf(CatalogAccess.Id)!.Term);
        Assert.False(core.Host.StatusOf(RegionNumber.Placement)!.IsLeader);
    });

    private static Administrator Found(World world) => new Administrator(world).Found(members: 3).UseAllParts();
}
