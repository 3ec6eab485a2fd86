using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: Kafka's consumers share a topic, and neither skip nor repeat messages after a failure.</summary>
[Trait("Level", "Slow")]
public sealed class ConsumerGroupTests : IDisposable
{
    private const string Group = "packing";
    private const string Orders = "orders";
    private const int Partitions = 3;

    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-consumers-").FullName;
    private readonly List<string> _sent = [];
    private readonly List<string> _received = [];

    [Theory]
    [InlineData(PartitionAssignmentStrategy.Range)]
    [InlineData(PartitionAssignmentStrategy.CooperativeSticky)]
    public async Task A_consumer_continues_where_a_failed_one_has_committed(PartitionAssignmentStrategy strategy)
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var address = QueueMembers.AddressOf(member);
        await CreateTopicAsync(address);
        using var survivor = Subscribe(address, config => config.PartitionAssignmentStrategy = strategy);

        // A static member does not leave when it is disposed, so only its session timeout removes it.
        using (var failing = Subscribe(address, config =>
        {
            config.PartitionAssignmentStrategy = strategy;
            (config.GroupInstanceId, config.SessionTimeoutMs) = ("pod-1", 4000);
        }))
        {
            await ShareAsync(survivor, failing);
            await SendAndReceiveAsync(address, survivor, failing);
        }

        await SendAndReceiveAsync(address, survivor);
        Assert.Equal(Partitions, survivor.Assignment.Count);
    }

    [Fact]
    public async Task Consumers_keep_their_partitions_and_offsets_when_the_coordinator_stops()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        var address = QueueMembers.AddressOf(cluster.Stores);
        await CreateTopicAsync(address);
        using var first = Subscribe(address);
        using var second = Subscribe(address);
        await ShareAsync(first, second);
        await SendAndReceiveAsync(address, first, second);
        var leader = cluster.Stores.First(one => one.Server.Queue.Catalog.Status is { IsLeader: true });
        var other = cluster.Stores.First(one => one != leader);
        var generation = await ReadGenerationAsync(other);

        await leader.DisposeAsync();
        await SendAndReceiveAsync(address, first, second);

        Assert.Equal(generation, await ReadGenerationAsync(other));
        first.Close();
        await SendAndReceiveAsync(address, second);
    }

    [Fact]
    public async Task An_administrator_sees_a_group_and_changes_it_only_when_it_is_empty()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var address = QueueMembers.AddressOf(member);
        await CreateTopicAsync(address);
        using var admin = Admin(address);
        using var consumer = Subscribe(address);
        await SendAndReceiveAsync(address, consumer);
        ConsumerGroupTopicPartitionOffsets[] reset = [new(Group, [new(Orders, 0, 0)])];

        var described = (await admin.DescribeConsumerGroupsAsync([Group])).ConsumerGroupDescriptions[0];
        Assert.Equal(ConsumerGroupState.Stable, described.State);
        Assert.Equal(Partitions, Assert.Single(described.Members).Assignment.TopicPartitions.Count);
        Assert.Equal("1 1 1", await ListOffsetsAsync());
        await Assert.ThrowsAsync<AlterConsumerGroupOffsetsException>(() => admin.AlterConsumerGroupOffsetsAsync(reset));
        var refusal = await Assert.ThrowsAsync<DeleteGroupsException>(() => admin.DeleteGroupsAsync([Group]));
        Assert.Equal(ErrorCode.NonEmptyGroup, refusal.Results[0].Error.Code);

        consumer.Close();
        await QueueMembers.UntilAsync(() => admin.ListGroup(Group, _limit).State is "Empty");
        await admin.AlterConsumerGroupOffsetsAsync(reset);
        await admin.DeleteConsumerGroupOffsetsAsync(Group, [new TopicPartition(Orders, 2)]);
        Assert.Equal("0 1", await ListOffsetsAsync());
        Assert.Equal(Group, Assert.Single((await admin.ListConsumerGroupsAsync()).Valid).GroupId);
        await admin.DeleteGroupsAsync([Group]);
        Assert.Empty((await admin.ListConsumerGroupsAsync()).Valid);

        async Task<string> ListOffsetsAsync() => string.Join(
            ' ',
            (await admin.ListConsumerGroupOffsetsAsync([new(Group, null)]))[0].Partitions
                .Select(partition => partition.Offset.Value));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IAdminClient Admin(string address) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = address })
            .SetLogHandler((_, _) => { })
            .Build();

    private static async Task CreateTopicAsync(string address)
    {
        using var admin = Admin(address);
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Orders, NumPartitions = Partitions }]);
    }

    private static IConsumer<Null, string> Subscribe(string address, Action<ConsumerConfig>? change = null)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = address,
            GroupId = Group,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            HeartbeatIntervalMs = 100,
            SessionTimeoutMs = (int)_limit.TotalMilliseconds,
        };
        change?.Invoke(config);
        var consumer = new ConsumerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Subscribe(Orders);
        return consumer;
    }

    private static ValueTask<int> ReadGenerationAsync(TestStore member) => member.Server.Queue.Catalog.ReadAsync(
        state => state.Consumers.Groups[Group].Membership.Generation,
        ReadConsistency.Linearizable,
        CancellationToken.None);

    private Task ShareAsync(params IConsumer<Null, string>[] consumers) => PollUntilAsync(
        consumers,
        () => consumers.All(consumer => consumer.Assignment.Count > 0)
            && consumers.Sum(consumer => consumer.Assignment.Count) == Partitions);

    private async Task SendAndReceiveAsync(string address, params IConsumer<Null, string>[] consumers)
    {
        using var producer = QueueMembers.Producer(address);
        for (var partition = 0; partition < Partitions; partition++)
        {
            _sent.Add(_sent.Count.ToString(CultureInfo.InvariantCulture));
            await producer.ProduceAsync(new TopicPartition(Orders, partition), new() { Value = _sent[^1] });
        }

        await PollUntilAsync(consumers, () => _sent.TrueForAll(_received.Contains));
        Assert.Equal(_sent.Order(StringComparer.Ordinal), _received.Order(StringComparer.Ordinal));
    }

    // A message counts as received when its offset is committed, so a correct coordinator never delivers it again.
    private Task PollUntilAsync(IConsumer<Null, string>[] consumers, Func<bool> condition) =>
        QueueMembers.UntilAsync(() =>
        {
            foreach (var consumer in consumers)
            {
                if (consumer.Consume(TimeSpan.Zero) is { } result && TryCommit(consumer, result))
                {
                    _received.Add(result.Message.Value);
                }
            }

            return condition();
        });

    internal static bool TryCommit(IConsumer<Null, string> consumer, ConsumeResult<Null, string> result)
    {
        try
        {
            consumer.Commit(result);
            return true;
        }
        catch (KafkaException)
        {
            // The coordinator is changing, or the group is rebalancing.
            consumer.Seek(result.TopicPartitionOffset);
            return false;
        }
    }
}
