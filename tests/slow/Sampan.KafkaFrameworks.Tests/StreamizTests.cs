using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Server;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace Sampan.KafkaFrameworks.Tests;

/// <summary>Purpose: a stream processor of Streamiz works with the topics that it creates for its state.</summary>
public sealed class StreamizTests
{
    [Fact]
    public async Task It_repartitions_messages_and_counts_them()
    {
        await using var cluster = await LocalServer.StartAsync();
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = cluster.KafkaAddress, EnableIdempotence = true }).Build();
        await producer.ProduceAsync("counts", new() { Key = "plums", Value = "0" });
        foreach (var (customer, article) in new[] { ("ann", "apples"), ("bob", "pears"), ("eve", "apples") })
        {
            await producer.ProduceAsync("orders", new() { Key = customer, Value = article });
        }

        var builder = new StreamBuilder();
        builder.Stream<string, string>("orders")
            .GroupBy((_, article, _) => article)
            .Count(InMemory.As<string, long>("sold"))
            .ToStream()
            .MapValues((count, _) => FormattableString.Invariant($"{count}"))
            .To("counts");
        using var stream = new KafkaStream(builder.Build(), new StreamConfig<StringSerDes, StringSerDes>
        {
            ApplicationId = "sales",
            BootstrapServers = cluster.KafkaAddress,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            Logger = NullLoggerFactory.Instance,
        });
        await stream.StartAsync();

        using var reader = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = cluster.KafkaAddress, GroupId = "test" }).Build();
        reader.Assign(Enumerable.Range(0, 3).Select(partition => new TopicPartitionOffset("counts", partition, 0)));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var counts = Enumerable.Range(0, 4).Select(_ => reader.Consume(limit.Token).Message).ToArray();
        Assert.Equal(
            "apples 1, apples 2, pears 1, plums 0",
            string.Join(", ", counts.Select(count => $"{count.Key} {count.Value}").Order(StringComparer.Ordinal)));
    }
}
