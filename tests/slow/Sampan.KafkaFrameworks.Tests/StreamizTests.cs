using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Server;
using Sampan.TestSupport.Processes;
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
        await BeginAsync(cluster.KafkaAddress);
    }

    [Theory]
    [Trait("Level", "Nightly")]
    [Trait("Part", "queue")]
    [MemberData(nameof(AgingMember.Histories), MemberType = typeof(AgingMember))]
    public async Task It_loads_its_state_and_continues(TopicHistory history)
    {
        using var member = new AgingMember();
        await member.StartAsync();
        await BeginAsync(member.KafkaAddress);

        await member.PassAsync(history, history == TopicHistory.Compacted ? "sales-sold-changelog" : "orders");
        await SendAsync(member.KafkaAddress, "orders", ("joe", "apples"));

        Assert.Equal("apples 1, apples 2, apples 3, pears 1, plums 0", await CountAsync(member.KafkaAddress, 5));
    }

    private static async Task BeginAsync(string address)
    {
        await SendAsync(address, "counts", ("plums", "0"));
        await SendAsync(address, "orders", ("ann", "apples"), ("bob", "pears"), ("eve", "apples"));
        Assert.Equal("apples 1, apples 2, pears 1, plums 0", await CountAsync(address, 4));
    }

    private static async Task SendAsync(string address, string topic, params (string Key, string Value)[] messages)
    {
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = address, EnableIdempotence = true }).Build();
        foreach (var (key, value) in messages)
        {
            await producer.ProduceAsync(topic, new() { Key = key, Value = value });
        }
    }

    // Runs the application until its output has so many messages, and returns them.
    private static async Task<string> CountAsync(string address, int messages)
    {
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
            BootstrapServers = address,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            Logger = NullLoggerFactory.Instance,
        });
        await stream.StartAsync();

        using var reader = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = address, GroupId = "test" }).Build();
        reader.Assign(Enumerable.Range(0, 3).Select(partition => new TopicPartitionOffset("counts", partition, 0)));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var counts = Enumerable.Range(0, messages).Select(_ => reader.Consume(limit.Token).Message).ToArray();
        return string.Join(", ", counts.Select(count => $"{count.Key} {count.Value}").Order(StringComparer.Ordinal));
    }
}
