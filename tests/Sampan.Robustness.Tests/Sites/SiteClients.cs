using Confluent.Kafka;
using Google.Protobuf;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Sites;

/// <summary>Writes names to all parts through one member, and reads them. Failed requests are retried.</summary>
internal sealed class SiteClients(MemberCluster cluster, int member) : IDisposable
{
    /// <summary>A topic with one partition.</summary>
    public const string Topic = "orders";

    private readonly SampanClient _client = new(cluster.Members[member].Endpoint.ToString());
    private readonly IProducer<Null, string> _producer = new ProducerBuilder<Null, string>(
        new ProducerConfig { BootstrapServers = cluster.Members[member].KafkaAddress, EnableIdempotence = true })
        .SetLogHandler((_, _) => { }).Build();

    /// <summary>Writes a name as an etcd key, as a key of the key-value store, and as a message.</summary>
    public async Task WriteAsync(string name)
    {
        await cluster.UntilAsync($"{name} is written", async () =>
        {
            await cluster.CallAsync<PutRequest, PutResponse>(member, new() { Key = ByteString.CopyFromUtf8(name) });
            return await _client.KeyValues().PutAsync(name, "1") > 0;
        });
        await _producer.ProduceAsync(Topic, new() { Value = name });
    }

    /// <summary>Requires that each part has exactly these names, which begin with small letters.</summary>
    public async Task AssertHasAsync(IEnumerable<string> names)
    {
        string[] expected = [.. names.Order(StringComparer.Ordinal)];
        await cluster.UntilAsync("the keys are read", async () =>
        {
            var etcd = await cluster.CallAsync<RangeRequest, RangeResponse>(
                member, new() { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFrom(0) });
            Assert.Equal(expected, etcd.Kvs.Select(pair => pair.Key.ToStringUtf8()));
            var keys = await _client.KeyValues().ScanAsync(string.Empty, string.Empty).ToArrayAsync();
            Assert.Equal(expected, keys.Select(pair => pair.Key.ToString()));
            return true;
        });

        var (messages, address) = (new List<string>(), cluster.Members[member].KafkaAddress);
        using var reader = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = address, GroupId = "reader", EnablePartitionEof = true }).Build();
        reader.Assign(new TopicPartitionOffset(Topic, 0, 0));
        while (reader.Consume(TimeSpan.FromMinutes(5)) is { IsPartitionEOF: false } read)
        {
            messages.Add(read.Message.Value);
        }

        Assert.Equal(expected, messages.Order(StringComparer.Ordinal));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _producer.Dispose();
        _client.Dispose();
    }
}
