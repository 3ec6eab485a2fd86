using Confluent.Kafka;
using Sampan.Queue.Catalog.Commands;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: a member compacts topics or says why it cannot, and a real client reads the result.</summary>
[Trait("Level", "Slow")]
public sealed class TopicCompactionTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-queue-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Clients_read_the_latest_values_with_each_compression()
    {
        await using var member = await new TestStore(QueueMembers.OptionsOf(1, _folder)[0]).StartAsync();
        var (queue, address) = (member.Server.Queue, QueueMembers.AddressOf(member));
        await Task.WhenAll(Enum.GetValues<CompressionType>().Select(compression => SendAsync(address, compression)));
        var topic = Assert.Single(queue.Catalog.View.Topics);
        var all = Read(address, Offset.Beginning);
        await SetAsync("cleanup.policy", "compact");
        await SetAsync("segment.ms", "1");
        var latest = all.GroupBy(one => one.Key, (_, same) => same.Last(), StringComparer.Ordinal).Order().ToList();
        await QueueMembers.UntilAsync(() => QueueMembers.StatusOf(member, topic, 0)?.CountFrom(0) == latest.Count);
        Assert.Equal(latest, Read(address, Offset.Beginning));
        var hole = all.Except(latest).Last().Offset;
        Assert.Equal(latest.Where(one => one.Offset > hole), Read(address, hole));

        async Task SetAsync(string name, string value) => await queue.Catalog.ProposeAsync(
            new ChangeSettings("prices", [new(name, SettingOperation.Set, value)]), term: null, default);
    }

    private static async Task SendAsync(string address, CompressionType compression)
    {
        var config = new ProducerConfig { BootstrapServers = address, CompressionType = compression, LingerMs = 100 };
        using var producer = new ProducerBuilder<string, string?>(config).SetLogHandler((_, _) => { }).Build();
        await Task.WhenAll("abacbda".Select((key, position) => producer.ProduceAsync(
            new TopicPartition("prices", 0),
            new()
            {
                Key = $"{compression}-{key}",
                Value = position == 4 ? null : new string(key, 50_000 + position),
                Headers = new() { { "position", [(byte)position] } },
            })));
    }

    private static List<(long Offset, string Key, string? Value, Timestamp Time, byte Header)> Read(
        string address, Offset from)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = address,
            GroupId = "test",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            CheckCrcs = true,
            FetchWaitMaxMs = 10,
        };
        using var consumer = new ConsumerBuilder<string, string?>(config).SetLogHandler((_, _) => { }).Build();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        consumer.Assign(new TopicPartitionOffset("prices", 0, from));
        var read = new List<(long, string, string?, Timestamp, byte)>();
        while (consumer.Consume(limit.Token) is { Message: { } message } one)
        {
            var header = message.Headers.GetLastBytes("position")[0];
            read.Add((one.Offset, message.Key, message.Value, message.Timestamp, header));
        }

        return read;
    }
}
