using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Sampan.Model;
using Sampan.Queue.Delays;
using Sampan.Queue.Kafka;
using Sampan.Queue.Machine.Delays;
using Sampan.Queue.Machine.Records;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: members check the delayed messages of a real client, and deliver each once.</summary>
[Trait("Level", "Slow")]
public sealed class DelayTests : IDisposable
{
    private static readonly TopicPartition _orders = new("orders", 0);
    private static readonly TopicPartition _delayed = new(DelayedTopic.Name, 0);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-delays-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Each_compression_is_read_and_wrong_headers_and_missing_rights_are_refused()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var (queue, address) = (member.Server.Queue, QueueMembers.AddressOf(member));
        await queue.EnsureAsync(CancellationToken.None);
        await queue.CreateTopicAsync("orders", 1, [], isDryRun: false, CancellationToken.None);
        using var plain = QueueMembers.Producer(address);
        string[] wrong = ["delay=1s", "topic=none delay=1s", "topic=orders delay=soon", "topic=orders"];
        foreach (var headers in wrong)
        {
            var refused = await Assert.ThrowsAsync<ProduceException<Null, string>>(
                () => plain.ProduceAsync(_delayed, MessageOf("wrong", headers)));
            Assert.Equal(ErrorCode.InvalidRecord, refused.Error.Code);
        }

        var values = new List<string>();
        foreach (var compression in Enum.GetValues<CompressionType>())
        {
            // The client compresses only what becomes smaller.
            values.Add(string.Concat(Enumerable.Repeat($"{compression}", 30_000)));
            var config = new ProducerConfig { BootstrapServers = address, CompressionType = compression };
            using var producer = new ProducerBuilder<Null, string>(config).Build();
            await producer.ProduceAsync(_delayed, MessageOf(values[^1], "topic=orders delay=1ms"));
        }

        Assert.Equivalent(values, QueueMembers.Read(address, _orders, values.Count), strict: true);

        var message = default(BatchMessage).With("topic", "orders"u8.ToArray()).With("delay", "1s"u8.ToArray());
        Assert.Equal(KafkaError.None, await CheckAsync("/sampan/messages/orders"));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, await CheckAsync("/sampan/messages/sampan.delayed"));

        async Task<KafkaError> CheckAsync(string writable) => (await DelayAdmission.CheckAsync(
            queue,
            new KafkaRights((key, writes) => !writes || string.Equals(key, writable, StringComparison.Ordinal)),
            BatchWriter.Write([message], 0),
            CancellationToken.None)).Error;
    }

    [Fact]
    public async Task Each_message_is_delivered_once_when_its_leader_stops()
    {
        const int Count = 300;
        await using var cluster = await TestCluster.StartAsync(QueueMembers.OptionsOf(3, _folder));
        var address = QueueMembers.AddressOf(cluster.Stores);
        using var producer = QueueMembers.Producer(address);
        await producer.ProduceAsync(_orders, new() { Value = "0" });
        var values = Enumerable.Range(0, Count).Select(one => one.ToString(CultureInfo.InvariantCulture)).ToArray();
        await Task.WhenAll(values[1..].Select((value, position) =>
            producer.ProduceAsync(_delayed, MessageOf(value, $"topic=orders partition=0 delay={5 * position}ms"))));

        var delayed = await cluster.Stores[0].Server.Queue.FindTopicAsync(DelayedTopic.Name, CancellationToken.None);
        Assert.NotNull(delayed);
        TestStore? leader = null;
        await QueueMembers.UntilAsync(() => (leader = cluster.Stores.FirstOrDefault(
            one => one.Server.Queue.Leads(new GroupId(delayed.Regions[0])))) is not null);
        Assert.NotNull(leader);
        await leader.DisposeAsync();

        Assert.Equivalent(values, QueueMembers.Read(address, _orders, Count), strict: true);

        // It passes the stage of due messages after all others, so it would follow a second copy.
        await producer.ProduceAsync(_delayed, MessageOf("last", "topic=orders partition=0 delay=0s"));
        Assert.Equal("last", QueueMembers.Read(address, _orders, Count + 1)[^1]);
    }

    private static Message<Null, string> MessageOf(string value, string headers) => new()
    {
        Value = value,
        Headers =
        [
            .. headers.Split(' ').Select(header => header.Split('='))
                .Select(header => new Header(header[0], Encoding.UTF8.GetBytes(header[1]))),
        ],
    };
}
