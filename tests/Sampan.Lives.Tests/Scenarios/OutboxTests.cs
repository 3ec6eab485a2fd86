using Sampan.Grpc;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Queue.Outbox;
using Sampan.Regions.Machine.Outbox;
using Sampan.Regions.Protocol;
using Sampan.Server.Queue;
using static Sampan.KeyWrite;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>The messages of committed writes reach their topics once, whatever an operator does meanwhile.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class OutboxTests(Simulator simulator)
{
    [Fact]
    public Task A_deleted_topic_keeps_its_rows_and_delays_no_other_topic() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        var other = new Messages(world, site.Cluster, "u", partitions: 1);
        site.Cluster.Do("create another topic", other.CreateAsync);
        site.Write(Send("t", "k", "old"));
        site.Await("old");
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        Assert.Contains("the topic t was deleted", site.Refuse(Send("t", "k", "refused")), StringComparison.Ordinal);

        // These writes were admitted before the deletion.
        site.Plant("1", partition: 7);
        site.Plant("2");
        site.Write(Send("u", "k", "other"));

        site.Await("other", other);
        Assert.Contains("messages for t that", site.Cluster.AwaitProblem("outbox_blocked"), StringComparison.Ordinal);
        Assert.Contains("\nsampan_outbox_blocked_topics 1\n", site.ReadMetrics(), StringComparison.Ordinal);
        site.Cluster.Do("export", async member => Assert.Equal(0, await CountExportedAsync(member)));
        site.Cluster.Do("create it again", site.Topic.CreateAsync);
        site.Write(Send("t", "k", "3"));
        site.Await("1 2 3");
        site.Cluster.AwaitNoProblem();
        Assert.Contains("\nsampan_outbox_messages_total 5\n", site.ReadMetrics(), StringComparison.Ordinal);
    });

    [Fact]
    public Task Writes_through_any_member_slow_down_to_the_rate_of_the_relay() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 3);
        site.Write(Send("t", "k", "first"));
        site.Limit(new(RelayBytes: 16 << 10, TopicBytes: 1 << 20));
        site.Cluster.Lead(site.Cluster.Members[0], RegionNumber.ToGroup(RegionNumber.First));
        var follower = site.Cluster.Members[1];

        Assert.Null(follower.Call(member => Task.WhenAll(Enumerable.Range(0, 40).Select(async caller =>
        {
            for (var i = 0; i < 5; i++)
            {
                await member.Keys.WriteAsync(Send("t", $"{caller}", "."));
            }
        }))));

        Assert.NotEqual(0, follower.Running!.Core.Queue.Outbox.Pressure.Counts.Delayed);
        Assert.NotNull(site.Cluster.AwaitProblem("outbox_backlog"));
        site.Await("first" + string.Concat(Enumerable.Repeat(" .", 200)));
        site.Cluster.AwaitNoProblem();
        Assert.Contains("\nsampan_outbox_waiting_bytes 0\n", site.ReadMetrics(), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_write_is_refused_while_the_relay_stays_behind_and_accepted_when_it_falls_silent() =>
        simulator.RunAsync(world =>
        {
            var site = new Site(world);
            site.Write(Send("t", "k", "1"));
            var only = site.Cluster.Members[0];
            var pressure = only.Running!.Core.Queue.Outbox.Pressure;
            pressure.Accept(new(IsRelayBehind: true, []));
            var refused = only.Running.Keys.WriteAsync(Send("t", "k", "refused")).AsTask();
            for (var i = 0; i < 6; i++)
            {
                pressure.Accept(new(IsRelayBehind: true, []));
                world.Pass(TimeSpan.FromMilliseconds(500));
            }

            Assert.True(refused.Exception?.InnerException
                is RaftException { Code: RaftErrorCode.Busy, Outcome: RequestOutcome.NotApplied });
            Assert.Null(only.Call(async member => await member.Keys.WriteAsync(Send("t", "k", "2"))));
            site.Await("1 2");
        });

    [Fact]
    public Task A_new_relay_counts_the_rows_that_it_inherits() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        var only = site.Cluster.Members[0];
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        Array.ForEach(new int[400], _ => site.Plant("."));
        site.Cluster.Do("create it again", site.Topic.CreateAsync);

        only.Kill();
        only.Start();
        world.Await(() => only.Running is not null);
        site.Limit(new(RelayBytes: 100 << 10, TopicBytes: 1 << 20));

        Assert.NotNull(site.Cluster.AwaitProblem("outbox_backlog"));
    });

    [Fact]
    public Task A_full_topic_refuses_only_its_own_messages() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        site.Limit(new(RelayBytes: 2500, TopicBytes: 2500));
        site.Cluster.Do("create another topic", new Messages(world, site.Cluster, "u", partitions: 1).CreateAsync);
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        Array.ForEach(["1", "2", "3"], value => site.Plant(value));
        site.Write(Send("u", "k", "other"));
        world.Pass(TimeSpan.FromSeconds(5));

        Assert.Contains("wait for the topic t", ObjectionTo("t"), StringComparison.Ordinal);
        Assert.Null(ObjectionTo("u"));
        Assert.Matches("\nsampan_outbox_waiting_bytes 3[0-9]{3}\n", site.ReadMetrics());

        site.Cluster.Do("create it again", site.Topic.CreateAsync);
        site.Await("1 2 3");
        world.Pass(TimeSpan.FromSeconds(1));
        Assert.Null(ObjectionTo("t"));

        // A write would be refused earlier, because the topic is deleted.
        string? ObjectionTo(string topic) => site.Cluster.Members[0].Call(member => member.Core.Queue.Outbox.Pressure
            .AdmitAsync([OutboxMessage.TryDecode(Send(topic, "k", "1").Operation.Operand)!], default).AsTask());
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_restore_stores_a_delivered_row_once(bool hasMessages) => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        site.Return(site.Write(Send("t", "k", "1")), "1", partition: 0);
        var backup = site.Admin.Save(hasMessages);
        site.Admin.StopAll();
        Assert.True(site.Admin.TryRestore(backup));
        site.Admin.Start(site.Cluster.Members);

        site.Write(Send("t", "k", "2"));

        site.Await("1 2");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_row_keeps_its_partition_when_partitions_are_added(bool hasTopicId) => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        var wide = new Messages(world, site.Cluster, "t", partitions: 7);
        site.Return(site.Write(Send("t", "k", "1")), "1", partition: 0, hasTopicId ? site.ReadTopicId() : null);
        site.Cluster.Do("add partitions", member => member.Core.Queue.AddPartitionsAsync("t", 7, false, default));

        site.Cluster.Members[0].Restart();
        site.Write(Send("t", "k", "2"));

        site.Await("1 2", wide);
        site.Cluster.Do("read", async member => Assert.Equal(0, (await wide.ListAsync(member))[1].Offset));
    });

    [Fact]
    public Task A_waiting_row_follows_its_key_into_a_new_topic_with_more_partitions() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        var wide = new Messages(world, site.Cluster, "t", partitions: 7);
        var deleted = site.ReadTopicId();
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        site.Plant("1", partition: 0, deleted);

        site.Cluster.Do("create it again", wide.CreateAsync);
        site.Write(Send("t", "k", "2"));

        site.Await("1 2", wide);
        site.Cluster.Do("read", async member => Assert.Equal(1, (await wide.ListAsync(member))[1].Offset));
    });

    [Fact]
    public Task A_restored_topic_is_not_taken_for_a_new_one() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        var wide = new Messages(world, site.Cluster, "t", partitions: 7);
        site.Return(site.Write(Send("t", "k", "1")), "1", partition: 0, site.ReadTopicId());
        site.Cluster.Do("add partitions", member => member.Core.Queue.AddPartitionsAsync("t", 7, false, default));
        var backup = site.Admin.Save();
        site.Admin.StopAll();
        Assert.True(site.Admin.TryRestore(backup));
        site.Admin.Start(site.Cluster.Members);

        site.Write(Send("t", "k", "2"));

        site.Await("1 2", wide);
    });

    [Theory]
    [InlineData("sampan-outbox/0000000000000000001")]
    [InlineData("sampan-outbox/9000000000000000000")]
    [InlineData("sampan-outbox/next")]
    public Task A_wrong_record_harms_only_itself(string key) => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        site.Write(Put(key, key.EndsWith('1') ? "wrong" : (Bytes)Site.RowOf("forged", partition: null)));

        site.Write(Send("t", "k", "1"));
        site.Await("1");
        site.Write(Send("t", "k", "2"));

        site.Await("1 2");
        Assert.Contains("is not the message", site.Cluster.AwaitProblem("outbox_blocked"), StringComparison.Ordinal);
        site.Write(Delete(key));
        site.Cluster.AwaitNoProblem();
    });

    [Fact]
    public Task A_backlog_of_several_chunks_moves_and_is_sent_in_order() => simulator.RunAsync(world =>
    {
        var site = new Site(world);
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        string[] values = [.. Enumerable.Range(1, 300).Select(i => $"{i}".PadRight(i % 50 == 0 ? 9000 : 0, '.'))];
        Array.ForEach(values, value => site.Plant(value));

        site.Cluster.ChangeRegion(OutboxKeys.Prefix);
        site.Cluster.Do("create it again", site.Topic.CreateAsync);

        site.Await(string.Join(' ', values));
    });

    [Fact]
    public Task A_backlog_beyond_the_size_of_a_write_is_sent() => simulator.RunAsync(world =>
    {
        world.CommandBytesMax = 256 * 1024;
        var site = new Site(world);
        site.Cluster.Do("delete the topic", site.Topic.DeleteAsync);
        Array.ForEach(new int[40], _ => site.Plant(new string('.', 150_000)));

        site.Cluster.Do("create it again", site.Topic.CreateAsync);
        site.Write(Send("t", "k", "last"));

        world.Await(() => site.ReadMetrics().Contains("_messages_total 41\n", StringComparison.Ordinal));
    });

    [Fact]
    public Task A_write_is_refused_whole_if_its_message_is() => simulator.RunAsync(world =>
    {
        var site = new Site(world, members: 3);
        site.Write(Put("a", "1"));
        site.Cluster.ChangeRegion(OutboxKeys.Prefix);
        site.Write(Send("t", "k", "2"));
        site.Cluster.Do("create a small topic", member => member.Core.Queue.CreateTopicAsync(
            "small", 1, [new("max.message.bytes", "2000")], isDryRun: false, default));

        Assert.Contains("is 2000", site.Refuse(Send("small", "k", new byte[2000])), StringComparison.Ordinal);
        Assert.Contains("the name of a topic", site.Refuse(Send("a b", "k", "1")), StringComparison.Ordinal);
        site.Await("2");
    });

    [Fact]
    public Task A_cluster_without_a_queue_names_the_missing_setting() => simulator.RunAsync(world =>
    {
        var node = new Cluster(world).CreateNode();
        node.Flags.Remove("listen-kafka-address");
        node.Flags.Remove("advertise-kafka-address");
        Administrator.List([node], "new");
        node.Start();
        world.Repeat("write", () => node.Call(async member => await member.Keys.PutAsync("a", "1")));

        var reason = node.Call(async member => await member.Keys.WriteAsync(Send("t", "k", "1")));

        Assert.Contains("set listen-kafka-address", reason, StringComparison.Ordinal);
    });

    [Fact]
    public Task An_embedded_store_refuses_a_message() => simulator.RunAsync(world => KeyValueCluster.Run(
        world,
        stores: 1,
        async cluster =>
        {
            var keys = cluster[1].KeyValues();

            var refusal = await Assert.ThrowsAsync<RaftException>(() => keys.TransactAsync(async transaction =>
            {
                transaction.Put("a", $"{await transaction.CountAsync("a")}");
                transaction.Send("t", "k", "1");
            }));

            Assert.Contains("has no message queue", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(RequestOutcome.NotApplied, refusal.Outcome);
            Assert.Equal(0, await keys.CountAsync(string.Empty));
        }));

    private static async Task<int> CountExportedAsync(Clients member)
    {
        var count = 0;
        await member.Core.Host.Find(RegionNumber.ToGroup(RegionNumber.First))!.ExportAsync(
            member.Core.Host,
            OutboxKeys.All.Start,
            part => Task.FromResult(count += KeyExport.Decode(part).Keys.Count()),
            default);
        return count;
    }

    // A cluster with the topic t.
    private sealed class Site
    {
        private readonly World _world;

        public Site(World world, int members = 1)
        {
            _world = world;
            Admin = new Administrator(world);
            Admin.Found(members);
            Topic = new Messages(world, Cluster, "t", partitions: 1);
            Cluster.Do("create a topic", Topic.CreateAsync);
        }

        public Administrator Admin { get; }

        public Cluster Cluster => Admin.Cluster;

        public Messages Topic { get; }

        // Without the ID of the topic, the partition is stored as version 0.4 does it.
        public static byte[] RowOf(string value, int? partition, long? topicId = null)
        {
            var row = OutboxRow.Encode(
                DateTime.UnixEpoch.AddYears(99).Ticks, Send("t", "k", value).Operation.Operand.Span);
            return (partition, topicId) switch
            {
                ({ } number, { } id) => [.. row, .. OutboxRow.EncodeChoice(id, number)],
                ({ } number, null) => [.. row, .. BitConverter.GetBytes(number)],
                _ => row,
            };
        }

        public void Limit(BacklogLimits limits) =>
            Cluster.Members.ForEach(member => member.Running!.Core.Queue.Outbox.Pressure.Limits = limits);

        public long ReadTopicId() => Cluster.Members[0].Running!.Core.Queue.Catalog.View.FindTopic("t")!.Id;

        public ulong Write(KeyWrite write)
        {
            var revision = 0UL;
            Cluster.Do("write", async member => revision = (await member.Keys.WriteAsync(write)).Revision);
            return revision;
        }

        // Returns the reason. The key of the write must not exist afterwards.
        public string? Refuse(KeyWrite message)
        {
            var reason = Cluster.Members[0].Call(async member => await member.Keys.WriteAsync(Put("b", "1"), message));
            Cluster.Do("read", async member => Assert.Null(await member.Keys.GetAsync("b")));
            return reason;
        }

        // Stores the row of a write.
        public void Plant(string value, int? partition = null, long? topicId = null) =>
            Write(Put(OutboxKeys.Of(Write(Put("any", "1"))), RowOf(value, partition, topicId)));

        // Leaves a row as a relay would that has crashed after its delivery.
        public void Return(ulong position, string value, int partition, long? topicId = null)
        {
            Await(value);
            _world.Pass(TimeSpan.FromSeconds(1));
            Write(Put(OutboxKeys.Of(position), RowOf(value, partition, topicId)));
        }

        public void Await(string values, Messages? topic = null) => Cluster.Do("receive the messages", async member =>
        {
            var messages = await (topic ?? Topic).ListAsync(member);
            var found = string.Join(' ', messages.Select(message => $"{new Bytes(message.Value!.Value)}"));
            var isComplete = string.Equals(found, values, StringComparison.Ordinal);
            RefusedException.Unless(isComplete, $"the topic has [{found[..Math.Min(found.Length, 50)]}]");
        });

        public string ReadMetrics()
        {
            var text = new MetricsText();
            Cluster.Do("read the metrics", member =>
                member.Member.Parts.OfType<QueuePart>().Single().WriteMetricsAsync(text, default));
            return $"{text}";
        }
    }
}
