using System.Text;
using Confluent.Kafka;
using Sampan.Protocol.Etcd;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Consumers;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Requests;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: consumers with <c>group.protocol=consumer</c> work, also beside classic ones.</summary>
public sealed class ConsumerProtocolTests : IDisposable
{
    private const string Group = "packing", Orders = "orders";
    private const int Partitions = 4;

    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-protocol-").FullName;
    private readonly List<IConsumer<Null, string>> _consumers = [];
    private readonly HashSet<TopicPartition> _owned = [];
    private readonly List<string> _sent = [], _received = [];
    private string _address = string.Empty;

    [Fact]
    [Trait("Level", "Slow")]
    public Task A_rolling_deployment_changes_the_protocol_and_back() => DeployAsync(PartitionAssignmentStrategy.Range);

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    public Task So_it_does_with_cooperative_consumers() => DeployAsync(PartitionAssignmentStrategy.CooperativeSticky);

    private async Task DeployAsync(PartitionAssignmentStrategy classic)
    {
        await using var member = await StartAsync();
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = _address }).Build();
        foreach (var (strategy, type) in ((PartitionAssignmentStrategy?, string)[])
        [
            (classic, "Classic"), (classic, "Classic"), (null, "Consumer"), (null, "Consumer"), (classic, "Consumer"),
            (classic, "Classic"),
        ])
        {
            Subscribe(Orders, strategy);
            if (_consumers.Count > 2)
            {
                await ShareAsync(Partitions);
                Close();
            }

            await ShareAsync(Partitions);
            await SendAndReceiveAsync(Orders);
            var term = await member.Server.Queue.Consumers.FindAsync(default);
            await PollUntilAsync(() => term?.Call((coordinator, _) => coordinator.GetPhase(Group) is GroupPhase.Stable
                && coordinator.FindMembers(Group)?.Members.Length == _consumers.Count) == true);
            var described = await admin.DescribeConsumerGroupsAsync([Group], new() { RequestTimeout = _limit });
            var listed = await admin.ListConsumerGroupsAsync(new() { RequestTimeout = _limit });
            Assert.Equal(
                (type, type), ($"{described.ConsumerGroupDescriptions[0].GroupType}", $"{listed.Valid[0].Type}"));
            Assert.Equal(_consumers.Count, described.ConsumerGroupDescriptions[0].Members.Count);
        }

        Close();
        Close();
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_regular_expression_finds_a_topic_that_is_created_later()
    {
        await using var member = await StartAsync();
        Subscribe("^ord.*s");
        await SendAndReceiveAsync(Orders);
        await member.Server.Queue.CreateTopicAsync("orders2", 1, [], false, default);
        await member.Server.Queue.CreateTopicAsync("ordinals", Partitions, [], false, default);
        await SendAndReceiveAsync("ordinals");

        Assert.Equal(2 * Partitions, _owned.Count);
        Close();
    }

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    public async Task Consumers_survive_the_end_of_their_coordinator_and_a_topic_that_is_created_again()
    {
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        _address = QueueMembers.AddressOf(cluster.Stores);
        var queue = cluster.Stores[0].Server.Queue;
        await queue.EnsureAsync(default);
        await queue.CreateTopicAsync(Orders, Partitions, [], false, default);
        Subscribe(Orders);
        Subscribe(Orders);
        await ShareAsync(Partitions);
        await SendAndReceiveAsync(Orders);

        await queue.Catalog.ProposeAsync(new Sampan.Queue.Catalog.Commands.DeleteTopic(Orders), null, default);
        await queue.CreateTopicAsync(Orders, 2 * Partitions, [], false, default);
        await ShareAsync(2 * Partitions);
        await SendAndReceiveAsync(Orders);

        await cluster.Stores.OrderBy(one => one.Server.Queue.Catalog.Status?.IsLeader).Last().DisposeAsync();
        await SendAndReceiveAsync(Orders);
        Close();
        await SendAndReceiveAsync(Orders);
        Close();
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_join_needs_rights_and_shows_only_permitted_topics()
    {
        await using var member = await StartAsync();
        var queue = member.Server.Queue;
        var apis = KafkaRequests.Create(queue, 1 << 20, _ => { });
        var (all, limited) = (KafkaRights.All, new KafkaRights((key, _) => key is "/sampan/consumers/g"));
        const string ByName = "68 1 'g 'a i0 null null i9000 #1 'orders null null #0 .";
        const string ByPattern = "68 1 'g 'b i0 null null i9000 #0 '.* null #0 .";
        await ExpectAsync(KafkaRights.None, ByName, KafkaError.GroupAuthorizationFailed);
        await ExpectAsync(limited, ByName, KafkaError.TopicAuthorizationFailed, Orders);
        await ExpectAsync(limited, ByPattern, KafkaError.None);
        await ExpectAsync(all, "69 1 #1 'g b0 .", KafkaError.None);

        await ExpectAsync(all, ByPattern, KafkaError.None);
        await ExpectAsync(all, "69 1 #1 'g b0 .", KafkaError.None, Orders);
        await ExpectAsync(all, "15 5 #1 'g b0 .", KafkaError.None, Orders);
        await ExpectAsync(limited, "15 5 #1 'g b0 .", KafkaError.None);
        await ExpectAsync(limited, "69 1 #1 'g b0 .", KafkaError.TopicAuthorizationFailed);
        await ExpectAsync(KafkaRights.None, "69 1 #1 'g b0 .", KafkaError.GroupAuthorizationFailed);

        var id = TopicRequests.UuidOf(queue, queue.Catalog.View.FindTopic(Orders));
        var byId = $"3 12 #1 {Part(96)} {Part(64)} {Part(32)} {Part(0)} null . b0 b0 .";
        await ExpectAsync(limited, byId, KafkaError.TopicAuthorizationFailed);
        await ExpectAsync(all, "3 12 #1 l1 l1 null . b0 b0 .", KafkaError.UnknownTopicId);

        string Part(int shift) => $"i{int.CreateTruncating(id >> shift)}";

        // Without a text, the response must not name the topic.
        async Task ExpectAsync(KafkaRights rights, string request, KafkaError error, string? text = null)
        {
            var (bytes, tries) = (KafkaFrames.Request(request), 0);
            KafkaCall call;
            do
            {
                call = new(bytes[3], new(bytes.AsMemory(12), true), new(true)) { Rights = rights };
                await apis.Single(api => api.Key == bytes[1]).AnswerAsync(call, default);
            }
            while (call.Response.FirstError is KafkaError.NotCoordinator or KafkaError.CoordinatorLoadInProgress
                && ++tries < 100);

            var response = Encoding.Latin1.GetString(KafkaFrames.BytesOf(call.Response));
            Assert.Equal(
                (request, error, text is not null),
                (request, call.Response.FirstError, response.Contains(text ?? Orders, StringComparison.Ordinal)));
        }
    }

    [Theory]
    [InlineData("a)|(b", 1)]
    [InlineData(@"(a)\1", 1)]
    [InlineData("[[:alpha:]]", 1)]
    [InlineData("(a{1000}){1000}", 1)]
    [InlineData("a", TopicPattern.LengthMax + 1)]
    public void An_expression_that_is_wrong_or_expensive_is_refused(string part, int times) => Assert.NotNull(
        TopicPattern.Match(string.Concat(Enumerable.Repeat(part, times)), [Orders], new ManualTime()).Problem);

    public void Dispose()
    {
        _consumers.ForEach(consumer => consumer.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<TestStore> StartAsync()
    {
        var options = QueueMembers.OptionsOf(1, _folder)[0] with { KafkaSessionTimeout = _limit };
        var member = await new TestStore(options).StartAsync();
        await member.Server.Queue.EnsureAsync(default);
        await member.Server.Queue.CreateTopicAsync(Orders, Partitions, [], false, default);
        _address = QueueMembers.AddressOf(member);
        return member;
    }

    private void Subscribe(string topic, PartitionAssignmentStrategy? classic = null)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = _address,
            GroupId = Group,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchWaitMaxMs = 50,
            GroupProtocol = classic is null ? GroupProtocol.Consumer : GroupProtocol.Classic,
        };
        if (classic is not null)
        {
            (config.PartitionAssignmentStrategy, config.HeartbeatIntervalMs) = (classic, 100);
            config.SessionTimeoutMs = (int)_limit.TotalMilliseconds;
        }

        _consumers.Add(new ConsumerBuilder<Null, string>(config)
            .SetLogHandler((_, _) => { })
            .SetPartitionsAssignedHandler(
                (_, added) => added.ForEach(one => Assert.True(_owned.Add(one), "two owners")))
            .SetPartitionsRevokedHandler((_, removed) => _owned.ExceptWith(removed.Select(one => one.TopicPartition)))
            .Build());
        _consumers[^1].Subscribe(topic);
    }

    private void Close()
    {
        using var oldest = _consumers[0];
        _consumers.RemoveAt(0);
        oldest.Close();
    }

    private Task ShareAsync(int partitions) => PollUntilAsync(
        () => _owned.Count == partitions && _consumers.TrueForAll(consumer => consumer.Assignment.Count > 0));

    private async Task SendAndReceiveAsync(string topic)
    {
        using var producer = QueueMembers.Producer(_address);
        for (var partition = 0; partition < Partitions; partition++)
        {
            _sent.Add($"{_sent.Count}");
            await producer.ProduceAsync(new TopicPartition(topic, partition), new() { Value = _sent[^1] });
        }

        await PollUntilAsync(() => _sent.TrueForAll(_received.Contains));
        Assert.Equal(_sent.Count, _received.Count);
    }

    // A message counts as received when its offset is committed, so it must never arrive again.
    private Task PollUntilAsync(Func<bool> condition) => QueueMembers.UntilAsync(() =>
    {
        foreach (var consumer in _consumers)
        {
            try
            {
                if (consumer.Consume(TimeSpan.Zero) is { } result && ConsumerGroupTests.TryCommit(consumer, result))
                {
                    _received.Add(result.Message.Value);
                }
            }
            catch (KafkaException failure) when (!failure.Error.IsFatal)
            {
                // The topic is missing for a moment, or the partition of a failed commit is moving.
            }
        }

        return condition();
    });
}
