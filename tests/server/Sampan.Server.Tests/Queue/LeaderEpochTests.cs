using Confluent.Kafka;
using Sampan.Cli.Tests;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Kafka;
using Sampan.TestClusters;
using static Sampan.Server.Tests.Queue.QueueMembers;

namespace Sampan.Server.Tests.Queue;

/// <summary>
/// Purpose: the leader epoch lets a client recognize late Metadata, and never makes it ignore the present leader or
/// skip messages.
/// </summary>
public sealed class LeaderEpochTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-epochs-").FullName;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_leader_has_a_higher_epoch_and_clients_follow_also_to_a_topic_that_is_created_again()
    {
        await using var cluster = await TestCluster.StartAsync(OptionsOf(3, _folder));
        await RunAsync(cluster, "topics create t --partitions 1");
        await RunAsync(cluster, "region pause");
        using var producer = Producer(AddressOf(cluster.Stores));
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig
        {
            BootstrapServers = AddressOf(cluster.Stores),
            GroupId = "g",
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset("t", 0, 0));
        var epoch = 0;
        foreach (var (offset, leader) in cluster.Stores.Index())
        {
            await LeadAsync(cluster, leader);
            Assert.Equal(offset, (await producer.ProduceAsync("t", new() { Value = "a" })).Offset.Value);
            await UntilAsync(() => consumer.Consume(TimeSpan.Zero)?.Offset.Value == offset);
            (var earlier, epoch) = (epoch, await ReadEpochAsync(leader));
            Assert.InRange(epoch, earlier + 1, int.MaxValue);
        }

        // Only the producer continues here. A running consumer reports the deletion if it happens to see it.
        await RunAsync(cluster, "topics delete t");
        await RunAsync(cluster, "topics create t --partitions 1");
        await LeadAsync(cluster, cluster.Stores[0]);

        Assert.InRange(await ReadEpochAsync(cluster.Stores[0]), epoch + 1, int.MaxValue);
        await cluster.Stores[2].Server.Queue.Catalog.ReadViewAsync(default);
        Assert.Equal(3, (await producer.ProduceAsync("t", new() { Value = "a" })).Offset.Value);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_position_of_an_earlier_topic_is_reset_and_does_not_skip_the_new_messages()
    {
        await using var member = await new TestStore(OptionsOf(1, _folder)[0]).StartAsync();
        using var socket = new KafkaSocket(member);
        await socket.CreateTopicAsync("t");
        await socket.ProduceAsync("t");
        var epoch = await ReadEpochAsync(member);
        var answer = await socket.CallAsync($"23 1 #1 't #1 i0 i{epoch}");
        var end = new KafkaReader(answer.Rest[^12..], isFlexible: false);
        Assert.Equal((epoch, 1L), (end.ReadInt32(), end.ReadInt64()));
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig
        {
            BootstrapServers = AddressOf(member),
            GroupId = "g",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(new TopicPartitionOffset("t", 0, 1));
        Assert.True(consumer.Consume().IsPartitionEOF);

        consumer.Seek(new TopicPartitionOffset("t", 0, 100, leaderEpoch: 0));

        Assert.Equal(0, consumer.Consume(TimeSpan.FromMinutes(1))?.Offset.Value);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task<int> ReadEpochAsync(TestStore member)
    {
        using var socket = new KafkaSocket(member);
        var answer = await socket.CallAsync("3 7 #1 't b0");
        _ = answer.ReadInt32();
        answer.ReadStructs(
            () => (answer.ReadInt32(), answer.ReadString(), answer.ReadInt32(), answer.ReadNullableString()));
        _ = (answer.ReadString(), answer.ReadInt32(), answer.ReadInt32(), answer.ReadInt16(), answer.ReadString());
        _ = (answer.ReadBool(), answer.ReadInt32(), answer.ReadInt16(), answer.ReadInt32(), answer.ReadInt32());
        return answer.ReadInt32();
    }

    private static async Task LeadAsync(TestCluster cluster, TestStore member)
    {
        var queue = member.Server.Queue;
        await queue.EnsureAsync(default);
        var group = new GroupId((await queue.Catalog.ReadViewAsync(default)).FindTopic("t")?.Regions[0] ?? 0);
        var region = RegionNumber.Of(group);
        await UntilAsync(() => queue.Regions.Replicas.State.Regions.GetValueOrDefault(region) is { Goal: null } known
            && known.Report?.Leader == queue.FindReplicas(group).Leader);
        if (!queue.Leads(group))
        {
            await RunAsync(cluster, $"region lead {RegionNumber.NameOf(region)} --to {member.Options.Name}");
        }
    }

    private static async Task RunAsync(TestCluster cluster, string command)
    {
        var run = await CommandRun.OfAsync(
            [.. command.Split(' '), "--endpoints", cluster.Stores[0].Options.ClientUrls[0]]);
        Assert.True(run.Code == 0, $"{command}: {run.Output}{run.Error}");
    }
}
