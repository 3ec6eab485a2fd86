using System.Text;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.Placement.Commands;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Machine.State;
using Sampan.TestSupport;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>The queue works as usual after a disaster, and while a link is broken.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class QueueTests(Simulator simulator)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_restored_or_recovered_topic_ends_with_its_last_message(bool isRestored) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var (cluster, lifetime) = (admin.Cluster, new Lifetime(world, admin));
        var quiet = new Messages(world, cluster, "quiet", partitions: 1);
        cluster.Do("create a topic", quiet.CreateAsync);
        cluster.Do("write", quiet.WriteAsync);
        world.Pass(TimeSpan.FromSeconds(1));

        (isRestored ? (Action)lifetime.Restore : lifetime.Recover)();

        cluster.Do("read", quiet.CheckAsync);
        cluster.Do("write", quiet.WriteAsync);
        cluster.Do("read", quiet.CheckAsync);
        Assert.DoesNotContain(PartitionsOf(cluster.Members[0]).SelectMany(one => one.Files), file => file.IsGap);
    });

    [Fact]
    public Task A_position_before_a_stored_gap_outlasts_the_deletion_of_all_messages() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 1).Cluster;
        var quiet = new Messages(world, cluster, "quiet", partitions: 1);
        cluster.Do("create a topic", quiet.CreateAsync);
        cluster.Do("write", quiet.WriteAsync);

        Assert.Null(cluster.Members[0].Call(async member =>
        {
            var region = new GroupId(member.Core.Queue.Catalog.View.FindTopic("quiet")!.Regions[0]);
            await member.Core.Queue.ProposeAsync(region, StoredGaps.Read("skip-to-clock"), default);
            await member.KafkaAsync("21 0 #1 'quiet #1 i0 l-1 i5000");
            await quiet.WriteAsync(member);
            var earliest = Messages.EnterPartition(await member.KafkaAsync("2 1 i-1 #1 'quiet #1 i0 l-2"));
            Assert.Equal((-1, 1), (earliest.ReadInt64(), earliest.ReadInt64()));
        }));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Delayed_messages_arrive_while_one_link_is_broken(bool cutsCatalog) => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).UseAllParts().Cluster;
        var (near, far) = (cluster.Members[0], cluster.Members[1]);
        cluster.Do("create a topic", new Messages(world, cluster, "due", partitions: 4).CreateAsync);
        cluster.Do("create a topic", new Messages(world, cluster, DelayedTopic.Name, partitions: 1).CreateAsync);
        var pause = new PauseDecisions(world.Now.AddHours(1));
        cluster.Do("pause", async member => await member.Placement.ProposeAsync(pause, term: null, default));
        world.Pass(TimeSpan.FromSeconds(5));
        var view = near.Running!.Core.Queue.Catalog.View;
        var (due, source) = (view.FindTopic("due")!, view.FindTopic(DelayedTopic.Name)!.Regions[0]);
        var number = Array.FindIndex(due.Regions, region => region != source);
        (Node Leader, GroupId Group)[] leaders =
            [(near, new(source)), (far, new(due.Regions[number])), (cutsCatalog ? far : near, CatalogAccess.Id)];
        Array.ForEach(leaders, one => cluster.Lead(one.Leader, one.Group));
        var now = world.Now.ToUnixTimeMilliseconds();
        var message = new BatchMessage(0, now, null, new byte[4], 0, default).With("topic", "due"u8.ToArray())
            .With("partition", Encoding.ASCII.GetBytes($"{number}")).With("delay", "15s"u8.ToArray());
        world.Repeat("delay a message", () => near.Call(async member => Messages.EnterPartition(await member.KafkaAsync(
            $"0 3 null h-1 i5000 #1 '{DelayedTopic.Name} #1 i0 *", BatchWriter.Write([message], now)))));

        KeepBusy(world, leaders[2].Leader, leaders[..2]);
        world.Break(near.Computer, far.Computer);
        world.Pass(TimeSpan.FromSeconds(20));

        Assert.All(leaders, one => Assert.True(one.Leader.StatusOf(one.Group)?.IsLeader));
        var target = far.Running!.Core.Queue.Machines.Find(leaders[1].Group)!;
        Assert.Equal(1, target.GetStatus(new(due.Id, number)).CountFrom(0));
    });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public Task A_member_that_misses_a_deletion_stores_nothing_in_the_deleted_topic(int seconds) =>
        simulator.RunAsync(world =>
        {
            var cluster = new Administrator(world).Found(members: 3).UseAllParts().Cluster;
            var (near, far) = (cluster.Members[0], cluster.Members[1]);
            var topic = new Messages(world, cluster, "again", partitions: 12);
            cluster.Do("create a topic", topic.CreateAsync);
            var pause = new PauseDecisions(world.Now.AddHours(1));
            cluster.Do("pause", async member => await member.Placement.ProposeAsync(pause, term: null, default));
            world.Pass(TimeSpan.FromSeconds(5));
            var regions = far.Running!.Core.Queue.Catalog.View.FindTopic("again")!.Regions.Distinct()
                .Select(region => (Leader: far, Group: new GroupId(region))).ToArray();
            Array.ForEach([.. regions, (near, CatalogAccess.Id)], one => cluster.Lead(one.Item1, one.Item2));
            KeepBusy(world, near, regions);
            world.Break(near.Computer, far.Computer);
            world.Pass(TimeSpan.FromSeconds(seconds));

            world.Repeat("delete the topic", () => cluster.Members[2].Call(topic.DeleteAsync));
            world.Repeat("create it again", () => cluster.Members[2].Call(topic.CreateAsync));
            for (var i = 0; i < 12; i++)
            {
                world.Repeat("write", () => far.Call(topic.WriteAsync));
            }

            Assert.True(near.StatusOf(CatalogAccess.Id)?.IsLeader);
            world.Heal();
            world.Pass(TimeSpan.FromSeconds(10));
            cluster.Do("read", topic.CheckAsync);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public Task A_position_in_a_partition_that_a_backup_lacks_stays_valid(int days) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world);
        admin.Cluster.Flags["kafka-skip-offsets"] = "clock";
        var (cluster, node) = (admin.Found(members: 1).Cluster, admin.Cluster.Members[0]);
        cluster.Do("create a topic", new Messages(world, cluster, "old", partitions: 1).CreateAsync);
        var backup = admin.Save();
        admin.StopAll();
        world.Skip(TimeSpan.FromDays(days));
        Assert.True(admin.TryRestore(backup));
        admin.Start([node]);
        cluster.Do("add a partition", member => member.Core.Queue.AddPartitionsAsync("old", 2, false, default));

        // The consumer asks before the first message arrives. It must keep its position, or reset it to no later one.
        cluster.Do("fetch", async member => await FetchAsync(member));
        var grown = new Messages(world, cluster, "old", partitions: 2);
        cluster.Do("write", grown.WriteAsync);
        cluster.Do("write", grown.WriteAsync);

        Assert.Null(node.Call(async member =>
        {
            Assert.False((await FetchAsync(member)).IsEmpty);
            var earliest = Messages.EnterPartition(await member.KafkaAsync("2 1 i-1 #1 'old #1 i1 l-2"));
            Assert.Equal((-1, 0), (earliest.ReadInt64(), earliest.ReadInt64()));
        }));

        static async Task<ReadOnlyMemory<byte>> FetchAsync(Clients member)
        {
            var response = await member.KafkaAsync("1 4 i-1 i0 i0 i60000 b0 #1 'old #1 i1 l10 i60000");
            _ = response.ReadInt32();
            _ = (Messages.EnterPartition(response).ReadInt64(), response.ReadInt64(), response.ReadInt32());
            return response.ReadBytes();
        }
    });

    // In an idle group, the third member would become the leader.
    private static void KeepBusy(World world, Node catalog, (Node Leader, GroupId Group)[] regions)
    {
        Array.ForEach(regions, one => world.Observe(
            one.Leader.Running!.Core.Queue.ProposeAsync(one.Group, QueueCommands.Trim(), default).AsTask()));
        world.Observe(
            catalog.Running!.Core.Queue.Catalog.ProposeAsync(new RemoveMember(Store: 0), term: null, default).AsTask());
        world.Plan(TimeSpan.FromMilliseconds(200), () => KeepBusy(world, catalog, regions));
    }

    private static IEnumerable<Partition> PartitionsOf(Node member) =>
        member.Running!.Core.Queue.Machines.Machines.SelectMany(machine => machine.State.Sorted());
}
