using System.Text;
using Sampan.Health;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Commands;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Machine;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>Offsets count messages in each life of a partition, and a running consumer skips none of them.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class OffsetTests(Simulator simulator)
{
    private const long Clock = 1_000_000_000_000_000;

    [Theory]
    [InlineData("", true, 3)]
    [InlineData("", false, 3)]
    [InlineData("100", true, 103)]
    [InlineData("clock", true, Clock)]
    [InlineData("clock", false, Clock)]
    public Task Each_restore_of_a_backup_continues_at_its_end(string skip, bool hasAll, long next) =>
        simulator.RunAsync(world =>
        {
            var site = new Site(world, members: 1, skip);
            site.Write(3);
            var backup = site.Admin.Save(hasAll);
            site.Write(2);
            site.Read();

            for (var restores = 0; restores < 2; restores++)
            {
                site.Restore(backup);
                site.Write(5);

                var received = site.Read();
                Assert.Equal(5, received.Length);
                Assert.Equal(next, Math.Min(received[0], Clock));
            }
        });

    [Fact]
    public Task A_restored_cluster_can_be_saved_and_restored() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 1);
        var idle = new EpochReader(site.Topic, "t");
        site.Write(1);
        var backup = site.Admin.Save();
        site.Write(9);
        site.Cluster.Do("read", idle.ReadAsync);
        site.Restore(backup);
        site.Write(2);
        backup = site.Admin.Save();
        site.Write(2);
        site.Read();

        site.Restore(backup);
        site.Write(3);

        Assert.Equal([3, 4, 5], site.Read());
        site.Cluster.Do("read", idle.ReadAsync);
        Assert.Equal([1, 2, 3, 4, 5], idle.Received);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_lost_majority_cuts_consumers_and_a_restore_can_follow(bool isRescue) => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: isRescue ? 5 : 3);
        site.Write(1);
        var backup = site.Admin.Save();
        site.Write(2);
        var (survivor, lost) = site.IsolateOneReplica();
        site.Write(2);
        site.Read();
        site.Join();
        site.Commit(5, expected: ConsumerError.None);
        world.Pass(TimeSpan.FromSeconds(1));
        Array.ForEach(lost, member => member.Kill());
        world.Heal();
        if (isRescue)
        {
            site.Cluster.Members.Add(survivor);
            Array.ForEach(lost, site.Admin.Remove);
            site.Admin.Rescue();
            site.Topic.Forget(all: false);

            // A survivor that has crashed meanwhile has not applied its last entry yet.
            Assert.InRange(site.ReadCommitted() ?? -1, 2, 3);
            site.Commit(5, expected: ConsumerError.IllegalGeneration);
        }
        else
        {
            site.Admin.Recover(survivor);
        }

        site.Write(4);
        Assert.Equal([3, 4, 5, 6], site.Read().SkipWhile(offset => offset == 2));

        site.Restore(backup);
        site.Write(1);
        Assert.Equal([1], site.Read());
    });

    [Fact]
    public Task A_topic_that_the_backup_lacks_is_read_from_its_beginning() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 1);
        var later = new Messages(world, site.Cluster, "later", partitions: 1);
        var reader = new EpochReader(later, "later");
        var backup = site.Admin.Save();
        for (var life = 0; life < 3; life++)
        {
            site.Cluster.Do("create a topic", later.CreateAsync);
            site.Cluster.Do("write", later.WriteAsync);
            site.Cluster.Do("write", later.WriteAsync);
            site.Cluster.Do("read", reader.ReadAsync);
            Assert.Equal([0, 1], reader.Received);
            later.Forget(all: true);
            site.Restore(backup);
        }
    });

    [Theory]
    [InlineData("clock")]
    [InlineData("")]
    public Task A_recreated_topic_continues_at_its_predecessors_end(string skip) => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 3, skip);
        site.Write(2);
        site.Read();
        site.Write(2);

        // The topic in between is never used.
        site.Recreate();
        site.Recreate();

        site.Cluster.Do("list the offsets", async member =>
        {
            var leader = await site.Topic.FindLeaderAsync(member, partition: 0);
            Assert.Equal(4, await site.Topic.ListOffsetAsync(leader, partition: 0, time: -2));
            Assert.Equal(4, await site.Topic.ListOffsetAsync(leader, partition: 0, time: -1));
        });
        site.Write(3);
        Assert.Equal([4, 5, 6], site.Read());
    });

    [Fact]
    public Task An_interrupted_deletion_is_finished_and_repeats_no_offset() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 1);
        site.Write(2);
        var queue = site.Cluster.Members[0].Running!.Core.Queue;
        var topic = queue.Catalog.View.FindTopic("t")!;
        site.Cluster.Do("drop", _ => queue.ProposeAsync(site.Region, QueueCommands.Drop(topic.Id), default).AsTask());

        world.Await(() => queue.Catalog.View.FindTopic("t") is null);
        site.Cluster.Do("create it again", site.Topic.CreateAsync);
        site.Write(1);

        Assert.InRange(Assert.Single(site.Read()), Clock, long.MaxValue);
    });

    [Fact]
    public Task Offsets_that_have_jumped_stay_without_the_setting() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 1, "clock");
        site.Write(1);
        site.Restore(site.Admin.Save());
        site.Write(1);
        var jumped = site.Read()[^1];
        Assert.InRange(jumped, Clock, long.MaxValue);

        site.Admin.StopAll();
        site.Cluster.Flags.Remove("kafka-skip-offsets");
        site.Cluster.Members[0].Flags.Remove("kafka-skip-offsets");
        site.Admin.Start(site.Cluster.Members);
        world.Await(() => site.Cluster.Members[0].Running is not null);
        Assert.Equal(0, site.Cluster.Members[0].Running!.Core.Queue.Options.SkippedOffsets);
        site.Write(1);
        Assert.Equal([jumped + 1], site.Read());

        site.Recreate();
        site.Write(1);
        Assert.Equal([jumped + 2], site.Read());
    });

    /// <summary>During such a hold, a member of version 0.4 deletes a topic without storing its ends.</summary>
    [Fact]
    public Task Both_kinds_of_deletion_repeat_no_offset_during_an_outdated_hold() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 3);
        var hold = string.Join(',', Feature.SettledNames.TakeWhile(name => name is not "partition-lives"));
        site.Cluster.Do("hold", one => EtcdKeys.PutAsync(one, FeatureTable.HoldKey, Encoding.UTF8.GetBytes(hold)));
        site.Write(2);
        site.Join();

        var deletion = new DeleteTopic("t");
        site.Cluster.Do("delete", async one => await one.Core.Queue.Catalog.ProposeAsync(deletion, null, default));
        site.Topic.Forget(all: true);
        site.Cluster.Do("create it again", site.Topic.CreateAsync);
        site.Write(1);
        var end = site.ReadEnd();
        Assert.InRange(end, Clock, long.MaxValue);

        site.Recreate();
        site.Write(1);
        Assert.Equal(end + 1, site.ReadEnd());
    });

    // A cluster with the topic t, and a consumer that outlives everything.
    private sealed class Site
    {
        private readonly World _world;
        private readonly EpochReader _reader;
        private readonly Node[] _founders;

        public Site(World world, int members, string skip = "")
        {
            _world = world;
            Admin = new Administrator(world);
            if (skip.Length > 0)
            {
                Cluster.Flags["kafka-skip-offsets"] = skip;
            }

            _founders = [.. Admin.Found(members).Cluster.Members];
            Topic = new Messages(world, Cluster, "t", partitions: 1);
            _reader = new EpochReader(Topic, "t");
            Cluster.Do("create a topic", Topic.CreateAsync);
            Cluster.Loads.Add(Topic);
            world.Pass(TimeSpan.FromSeconds(members > 1 ? 20 : 1));
            if (members > 3)
            {
                Admin.KeepThreeVoters();
            }
        }

        public Administrator Admin { get; }

        public Cluster Cluster => Admin.Cluster;

        public Messages Topic { get; }

        public GroupId Region => new(Cluster.Members[0].Running!.Core.Queue.Catalog.View.FindTopic("t")!.Regions[0]);

        public void Write(int count)
        {
            for (var i = 0; i < count; i++)
            {
                Cluster.Do("write", Topic.WriteAsync);
            }
        }

        public long[] Read()
        {
            Cluster.Do("read", _reader.ReadAsync);
            return [.. _reader.Received];
        }

        public long ReadEnd()
        {
            var end = 0L;
            Cluster.Do("list the end", async member =>
            {
                var leader = await Topic.FindLeaderAsync(member, partition: 0);
                end = await Topic.ListOffsetAsync(leader, partition: 0, time: -1);
            });
            return end;
        }

        public void Recreate()
        {
            Cluster.Do("delete the topic", Topic.DeleteAsync);
            Cluster.Do("create it again", Topic.CreateAsync);
            _world.Pass(TimeSpan.FromSeconds(1));
        }

        public void Restore(byte[] backup)
        {
            Admin.StopAll();
            _world.Pass(TimeSpan.FromSeconds(10));
            Cluster.Members.Clear();
            Cluster.Members.AddRange(_founders);
            Assert.True(Admin.TryRestore(backup));
            Admin.Start(Cluster.Members);
        }

        // Returns that replica's member, which clients no longer use, and the members of the other replicas.
        public (Node Alone, Node[] Others) IsolateOneReplica()
        {
            var pause = new PauseDecisions(_world.Now.AddMinutes(1));
            Cluster.Do("pause", async member => await member.Placement.ProposeAsync(pause, term: null, default));
            _world.Pass(TimeSpan.FromSeconds(5));
            var voters = Cluster.Members.FindAll(member => member.StatusOf(Region) is not null);
            var alone = voters.First(member => member.StatusOf(Region)?.IsLeader == false);
            _world.CutOff([alone.Computer]);
            Cluster.Members.Remove(alone);
            _world.Pass(TimeSpan.FromSeconds(5));
            return (alone, [.. voters.Except([alone])]);
        }

        public void Join()
        {
            // The version of the subscription, its one topic, and no further data.
            ConsumerProtocol[] protocols = [new("range", Convert.FromHexString("000000000001000174FFFFFFFF"))];
            var consumer = new Consumer("c", null, "app", "host", 1_800_000, 1_800_000, protocols, []);
            var save = new SaveMembership("g", new Membership(1, 1, "consumer", "range", [consumer]));
            Cluster.Do("join", async member => await member.Core.Queue.Catalog.ProposeAsync(save, term: null, default));
        }

        public void Commit(long offset, ConsumerError expected) => Cluster.Do("commit", async member =>
        {
            var commit = new CommitOffsets("g", Generation: 1, [new("t", [new(0, offset, string.Empty)])]);
            Assert.Equal([expected], await member.Core.Queue.Catalog.ProposeAsync(commit, term: null, default));
        });

        public long? ReadCommitted()
        {
            long? offset = null;
            Cluster.Do("read the offset", async member => offset = await member.Core.Queue.Catalog.ReadAsync(
                state => state.Consumers.Find("g")?.FindOffset("t", 0)?.Offset, ReadConsistency.Linearizable, default));
            return offset;
        }
    }
}
