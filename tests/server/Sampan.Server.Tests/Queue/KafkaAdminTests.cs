using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: Confluent's admin client manages topics, their settings and their messages.</summary>
[Trait("Level", "Slow")]
public sealed class KafkaAdminTests : IDisposable
{
    private const string Orders = "orders";

    private static readonly ConfigResource _resource = new() { Type = ResourceType.Topic, Name = Orders };
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-admin-").FullName;

    [Fact]
    public async Task A_member_shows_its_settings_and_accepts_only_changes_that_tune_Kafka()
    {
        var options = QueueMembers.OptionsOf(1, _folder)[0] with { KafkaRebalanceDelay = TimeSpan.FromSeconds(3) };
        await using var member = await new TestStore(options).StartAsync();
        using var admin = Admin(member);
        var broker = new ConfigResource { Type = ResourceType.Broker, Name = "0" };

        await SetAsync("num.network.threads");
        var refusal = await Assert.ThrowsAsync<IncrementalAlterConfigsException>(() => SetAsync("log.retention.ms"));

        Assert.Matches("^log.retention.ms cannot be .* set retention.ms for each", refusal.Results[0].Error.Reason);
        var settings = (await admin.DescribeConfigsAsync([broker]))[0].Entries;
        Assert.Equal($"CLIENT://{QueueMembers.AddressOf(member)}", settings["advertised.listeners"].Value);
        Assert.Equal("3000", settings["group.initial.rebalance.delay.ms"].Value);
        Assert.Equal("604800000", settings["log.retention.ms"].Value);
        Assert.Null(settings["num.network.threads"].Value);
        Assert.Single(member.Lines.All, line => line.Contains("only tunes Kafka", StringComparison.Ordinal));

        Task SetAsync(string name) => admin.IncrementalAlterConfigsAsync(
            new() { [broker] = [new() { Name = name, Value = "6", IncrementalOperation = AlterConfigOpType.Set }] });
    }

    [Fact]
    public async Task A_topic_is_created_changed_trimmed_and_deleted()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var admin = Admin(member);
        await admin.CreateTopicsAsync([Topic("segment.bytes", "1024")], new() { ValidateOnly = true });
        Assert.Empty(admin.GetMetadata(_limit).Topics);
        await admin.CreateTopicsAsync([Topic("segment.bytes", "1024")]);
        await admin.CreatePartitionsAsync([new() { Topic = Orders, IncreaseTo = 4 }]);
        Assert.Equal(4, admin.GetMetadata(_limit).Topics.Single().Partitions.Count);

        await admin.IncrementalAlterConfigsAsync(new()
        {
            [_resource] =
                [new() { Name = "cleanup.policy", Value = "compact", IncrementalOperation = AlterConfigOpType.Append }],
        });
        Assert.Equal("cleanup.policy=delete,compact segment.bytes=1024", await ListSettingsAsync());
        await admin.AlterConfigsAsync(new() { [_resource] = [new() { Name = "retention.ms", Value = "-1" }] });
        Assert.Equal("retention.ms=-1", await ListSettingsAsync());

        var partition = new TopicPartition(Orders, 3);
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        foreach (var time in new[] { 1000, 3000, 1500, 2000, 1999 })
        {
            await producer.ProduceAsync(partition, new() { Timestamp = new(time, TimestampType.CreateTime) });
        }

        Assert.Equal(1, await FindAsync(OffsetSpec.ForTimestamp(1001)));
        Assert.Equal(1, await FindAsync(OffsetSpec.MaxTimestamp()));
        Assert.Equal(2, (await admin.DeleteRecordsAsync([new(partition, 2)]))[0].Offset.Value);
        Assert.Equal(3, await FindAsync(OffsetSpec.MaxTimestamp()));
        Assert.Equal((2, 5), (await FindAsync(OffsetSpec.Earliest()), await FindAsync(OffsetSpec.Latest())));
        await admin.DeleteTopicsAsync([Orders]);
        Assert.Empty(admin.GetMetadata(_limit).Topics);

        async Task<string> ListSettingsAsync() => string.Join(
            ' ',
            (await admin.DescribeConfigsAsync([_resource]))[0].Entries.Values.Where(entry => !entry.IsDefault)
                .Select(entry => $"{entry.Name}={entry.Value}").Order(StringComparer.Ordinal));

        async Task<long> FindAsync(OffsetSpec wanted) =>
            (await admin.ListOffsetsAsync([new() { TopicPartition = partition, OffsetSpec = wanted }]))
                .ResultInfos[0].TopicPartitionOffsetError.Offset.Value;
    }

    [Fact]
    public async Task A_wrong_topic_is_refused_with_the_reason()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var admin = Admin(member);
        (TopicSpecification Topic, ErrorCode Code, string Reason)[] cases =
        [
            (Topic("retention.days", "1"), ErrorCode.InvalidConfig, "no setting retention.days"),
            (Topic("retention.ms", "soon"), ErrorCode.InvalidConfig, "retention.ms must be a whole number"),
            (Topic("min.insync.replicas", "3"), ErrorCode.InvalidConfig, "min.insync.replicas is 3, but"),
            (new() { Name = "a/b", NumPartitions = 1 }, ErrorCode.TopicException, "ASCII letters"),
            (new() { Name = Orders, NumPartitions = 10_001 }, ErrorCode.PolicyViolation, "10000 partitions"),
            (new() { Name = Orders, NumPartitions = 1, ReplicasAssignments = new() { [0] = [42] } },
                ErrorCode.InvalidReplicaAssignment, "broker 42, and the brokers are 0"),
        ];
        foreach (var (topic, code, reason) in cases)
        {
            var refusal = await Assert.ThrowsAsync<CreateTopicsException>(() => admin.CreateTopicsAsync([topic]));
            Assert.Equal(code, refusal.Results[0].Error.Code);
            Assert.Contains(reason, refusal.Results[0].Error.Reason, StringComparison.Ordinal);
        }

        Assert.Empty(admin.GetMetadata(_limit).Topics);
    }

    [Fact]
    public async Task Assigned_replicas_append_times_and_leader_epochs_are_accepted()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        using var admin = Admin(member);
        await admin.CreateTopicsAsync(
        [
            new()
            {
                Name = Orders,
                NumPartitions = 2,
                ReplicasAssignments = new() { [0] = [0], [1] = [0] },
                Configs = new() { ["message.timestamp.type"] = "LogAppendTime" },
            },
        ]);
        Assert.Equal(2, admin.GetMetadata(_limit).Topics.Single().Partitions.Count);

        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(member));
        var sent = await producer.ProduceAsync(Orders, new() { Timestamp = new(1000, TimestampType.CreateTime) });
        using var consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = QueueMembers.AddressOf(member), GroupId = "g", CheckCrcs = true })
            .Build();
        consumer.Assign(sent.TopicPartitionOffset);
        var read = consumer.Consume(_limit);
        Assert.Equal((TimestampType.LogAppendTime, 0), (read.Message.Timestamp.Type, read.LeaderEpoch));
        Assert.InRange(read.Message.Timestamp.UnixTimestampMs, 1001, sent.Timestamp.UnixTimestampMs);

        consumer.Commit(read);
        Assert.Equal(0, consumer.Committed(_limit).Single().LeaderEpoch);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IAdminClient Admin(TestStore member) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = QueueMembers.AddressOf(member) })
            .SetLogHandler((_, _) => { })
            .Build();

    // One member accepts five replicas, and logs a warning.
    private static TopicSpecification Topic(string setting, string value) =>
        new() { Name = Orders, NumPartitions = 1, ReplicationFactor = 1, Configs = new() { [setting] = value } };
}
