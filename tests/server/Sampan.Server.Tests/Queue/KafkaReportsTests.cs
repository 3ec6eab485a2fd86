using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Io;
using Sampan.Queue.Kafka;
using Sampan.Queue.Kafka.Connections;
using Sampan.Queue.Kafka.Requests;
using Sampan.Queue.Machine.Records;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: what users have reported about Kafka and compatible servers does not happen here.</summary>
#pragma warning disable CA1001 // xunit calls DisposeAsync.
[Trait("Level", "Slow")]
public sealed class KafkaReportsTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Orders = "orders";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-reports-").FullName;
    private readonly TestStore _member;

    public KafkaReportsTests() => _member = new TestStore(QueueMembers.OptionsOf(1, _folder)[0]);

    public Task InitializeAsync() => _member.StartAsync();

    public async Task DisposeAsync()
    {
        await _member.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    // For librdkafka, a refused sequence number is a fatal error: librdkafka 3584, Redpanda 22670.
    [Fact]
    public async Task An_idempotent_producer_continues_after_its_messages_or_its_topic_were_deleted()
    {
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(_member));
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        var partition = new TopicPartition(Orders, 0);
        Assert.Equal(0, await SendAsync());
        await admin.DeleteRecordsAsync([new(partition, Offset.End)]);
        Assert.Equal(1, await SendAsync());

        await admin.DeleteTopicsAsync([Orders]);
        await admin.CreateTopicsAsync([new() { Name = Orders, NumPartitions = 1 }]);
        Assert.Equal((2, 3), (await SendAsync(), await SendAsync()));

        async Task<long> SendAsync() => (await producer.ProduceAsync(partition, new() { Value = "a" })).Offset.Value;
    }

    // A developer has deleted the data of the cluster, and the application is still running.
    [Fact]
    public async Task A_producer_of_an_earlier_cluster_continues()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync(Orders);

        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync(Orders, KafkaFrames.BatchOf(1000, sequence: 7)));
    }

    // KAFKA-14359. The exception for a topic that was created again must not apply to other topics and producers.
    [Fact]
    public async Task A_second_batch_does_not_overtake_the_first_one()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync(Orders);
        var earlier = await socket.InitProducerAsync();
        await socket.CallAsync("20 0 #1 'orders i0");
        await socket.CreateTopicAsync(Orders);
        await socket.CreateTopicAsync("other");
        var later = await socket.InitProducerAsync();

        foreach (var (topic, producer) in new[] { ("other", earlier), (Orders, later) })
        {
            var (error, _) = await socket.ProduceAsync(topic, KafkaFrames.BatchOf(producer, sequence: 1));
            Assert.Equal(KafkaError.NotEnoughReplicas, error);
        }

        var batch = KafkaFrames.BatchOf(earlier, sequence: 7);
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync(Orders, batch));
        Assert.Equal((KafkaError.None, 0), await socket.ProduceAsync(Orders, batch));
        var (afterGap, _) = await socket.ProduceAsync(Orders, KafkaFrames.BatchOf(earlier, sequence: 9));
        Assert.Equal(KafkaError.NotEnoughReplicas, afterGap);
    }

    // After Kafka's error, librdkafka sends all open batches in a new epoch, even one that may be stored already.
    [Fact]
    public async Task Only_a_gap_that_persists_gets_Kafkas_error()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync(Orders);
        var producer = await socket.InitProducerAsync();
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal((KafkaError.None, 0), await SendAsync(0));
            for (var i = 0; i < SequenceGaps.RetriedMax; i++)
            {
                Assert.Equal((KafkaError.NotEnoughReplicas, -1), await SendAsync(2));
            }
        }

        Assert.Equal((KafkaError.OutOfOrderSequenceNumber, -1), await SendAsync(2));
        Assert.Equal((KafkaError.None, 1), await SendAsync(1));

        Task<(KafkaError, long)> SendAsync(int sequence) =>
            socket.ProduceAsync(Orders, KafkaFrames.BatchOf(producer, sequence));
    }

    // A subscription of librdkafka always sends false, whatever allow.auto.create.topics says: librdkafka 3395.
    [Fact]
    public async Task Metadata_creates_a_topic_only_if_the_client_allows_it()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CallAsync("3 4 #1 'unwanted b0");
        await socket.CallAsync("3 4 #1 'wanted b1");

        Assert.Equal(["wanted"], _member.Server.Queue.Catalog.View.Topics.Select(topic => topic.Name));
    }

    [Fact]
    public async Task The_first_fetch_of_an_empty_partition_does_not_wait()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync(Orders);
        await socket.CallAsync("2 1 i-1 #1 'orders #1 i0 l-1");
        var apis = KafkaRequests.Create(_member.Server.Queue, 64 << 20, _ => { });
        var service = new KafkaService(apis, new BootTimeProvider(), 64 << 20);
        using var connection = new KafkaConnection(service, Stream.Null, new KafkaFrames.Root(), "h", default);
        var fetch = KafkaFrames.Request("1 4 i-1 i60000 i1 i999 b0 #1 'orders #1 i0 l0 i999");

        var first = connection.HandleAsync(fetch, null).AsTask();
        var second = connection.HandleAsync(fetch, null).AsTask();

        Assert.Equal((true, false), (first.IsCompleted, second.IsCompleted));
        await socket.ProduceAsync(Orders);
        (await second).Lease?.Dispose();
    }

    // Redpanda 25200
    [Fact]
    public async Task A_batch_without_its_highest_timestamp_is_found_by_time()
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync("t");
        var batch = BatchWriter.Write([new(0, 1000, null, null, 0, default), new(1, 3000, null, null, 0, default)], 0);
        await socket.ProduceAsync("t", BatchWriter.WithMaxTimestamp(batch, -1));

        var found = await socket.CallAsync("2 1 i-1 #1 't #1 i0 l2000");

        _ = (found.ReadInt32(), found.ReadString(), found.ReadInt32(), found.ReadInt32());
        Assert.Equal(((short)0, 3000L, 1L), (found.ReadInt16(), found.ReadInt64(), found.ReadInt64()));
    }

    // KAFKA-13435
    [Theory]
    [InlineData(8, false)]
    [InlineData(9, true)]
    public async Task A_restarted_static_member_still_leads_if_it_can_skip_the_assignment(int version, bool leads)
    {
        using var socket = new KafkaSocket(_member);
        await socket.CreateTopicAsync("t");
        var first = await JoinAsync();
        await socket.CallAsync($"14 3 'g i1 '{first.Id} 'pod #0");

        var again = await JoinAsync();

        Assert.Equal((leads ? again.Id : first.Id, leads), (again.Leader, again.SkipsAssignment));
        Assert.False(first.SkipsAssignment);

        async Task<(string Leader, bool SkipsAssignment, string Id)> JoinAsync()
        {
            await socket.SendAsync(KafkaFrames.Request($"11 {version} 'g i600000 i0 ' 'pod 'c #1 'range * . null ."));
            var answer = new KafkaReader((await socket.ReceiveAsync()).AsMemory(9), isFlexible: true);
            Assert.Equal((0, 1), (answer.ReadInt16(), answer.ReadInt32()));
            _ = (answer.ReadString(), answer.ReadString());
            return (answer.ReadString(), version >= 9 && answer.ReadBool(), answer.ReadString());
        }
    }

    [Fact]
    public async Task Consumer_groups_are_listed_by_their_type()
    {
        using var producer = QueueMembers.Producer(QueueMembers.AddressOf(_member));
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.CreateTopicsAsync([new() { Name = Orders, NumPartitions = 1 }]);
        await admin.AlterConsumerGroupOffsetsAsync([new("packing", [new(Orders, 0, 0)])]);

        var classic = await admin.ListConsumerGroupsAsync(new() { MatchTypes = [ConsumerGroupType.Classic] });
        Assert.Equal([("packing", ConsumerGroupType.Classic)], classic.Valid.Select(one => (one.GroupId, one.Type)));
        Assert.Empty((await admin.ListConsumerGroupsAsync(new() { MatchTypes = [ConsumerGroupType.Consumer] })).Valid);
    }
}
