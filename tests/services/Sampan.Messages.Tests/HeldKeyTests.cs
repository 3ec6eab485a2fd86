using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>
/// A key that fails delays no other, with the real Kafka client. The simulated lives <c>handlers</c> have the faults.
/// </summary>
[Trait("Level", "Slow")]
public sealed class HeldKeyTests(SharedQueue queue) : IClassFixture<SharedQueue>, IAsyncLifetime
{
    private static readonly TimeSpan _soon = TimeSpan.FromMilliseconds(50);

    // It is also the name of the group.
    private readonly string _topic = $"orders-{Guid.NewGuid():N}";

    public async Task InitializeAsync()
    {
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = queue.Server.KafkaAddress }).Build();
        await admin.CreateTopicsAsync([new() { Name = _topic, NumPartitions = 1 }]);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Other_keys_pass_a_held_key_that_exceeds_the_memory_and_a_restart_does_not_repeat_them()
    {
        const int Count = 2 * PartitionMemory.BytesMax / 30_000;
        var large = new MessageOptions { Headers = new Dictionary<string, string> { ["a"] = new('a', 30_000) } };
        var repaired = new TaskCompletionSource();
        await using (var first = await StartAsync(queue, Add, HandleAsync))
        {
            await Task.WhenAll(Enumerable.Range(0, Count)
                .Select(number => first.Sender.SendAsync(_topic, new Order("ann", number), "ann", large, default)));
            await first.SendAsync(_topic, "bob", 0);
            Assert.Equal(new Order("bob", 0), (await first.HandledAsync(1))[0].Value);
        }

        await using var second = await StartAsync(queue, Add, HandleAsync);
        await second.SendAsync(_topic, "ann", Count);
        await second.SendAsync(_topic, "bob", 1);
        Assert.Equal(new Order("bob", 1), (await second.HandledAsync(1))[0].Value);
        await second.Log.WhenAsync("attempt 7 at message");

        repaired.SetResult();
        Assert.Equal(
            Enumerable.Range(0, Count + 1).Select(number => new Order("ann", number)),
            (await second.HandledAsync(Count + 1)).Select(message => message.Value));

        Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop) =>
            message.Value is ("ann", 0) && !repaired.Task.IsCompleted ? throw new IOException() : Task.CompletedTask;
    }

    [Theory]
    [InlineData("1 0 0 2 4711")] // The last message is another one, as after a restore.
    [InlineData("1 0 0 500 4711")] // The partition is shorter.
    public async Task The_record_of_another_life_of_the_partition_hides_no_message(string record)
    {
        await LeaveRecordAsync();
        await using var sender = await StartAsync(queue, services => services.AddMessageSender());
        var cluster = sender.Services.GetRequiredService<EtcdConnection>();
        var key = $"/sampan/skips/{_topic}/@done/{_topic}/0";
        var stored = (await cluster.ReadAsync(EtcdRange.Key(key), default)).Find(key)!;
        var tenure = stored.Text.Split('\n')[0];
        await cluster.WriteAsync(new EtcdTransaction().Put(key, $"{tenure}\n{record}", stored.ModRevision), default);

        await using var second = await StartAsync(queue, Add);

        Assert.Equal([0, 1, 2], (await second.HandledAsync(3)).Select(message => message.Value.Number).Order());
        Assert.Null((await cluster.ReadAsync(EtcdRange.Key(key), default)).Find(key));
    }

    [Theory]
    [InlineData("sampan+handover")] // A handler of version 0.4.
    [InlineData("rdkafka")]
    public async Task A_record_does_not_count_after_another_consumer_may_have_repeated_messages(string clientId)
    {
        await LeaveRecordAsync();
        var config = new ConsumerConfig
        {
            BootstrapServers = queue.Server.KafkaAddress,
            GroupId = _topic,
            ClientId = clientId,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        };

        // It holds the first key too, so it commits nothing. It stops after the first message of the second key.
        using (var other = new ConsumerBuilder<string, string>(config).Build())
        {
            other.Subscribe(_topic);
            Assert.Equal("ann", other.Consume(Limit).Message.Key);
            Assert.Equal("bob", other.Consume(Limit).Message.Key);
            other.Close();
        }

        await using var second = await StartAsync(queue, Add, HoldAnnAsync);
        await second.SendAsync(_topic, "bob", 3);

        Assert.Equal(1, (await second.HandledAsync(1))[0].Value.Number);
        Assert.Equal([2, 3], (await second.HandledAsync(2)).Select(message => message.Value.Number));
    }

    [Fact]
    public async Task A_last_retry_that_waits_in_the_topic_for_retries_is_handled_until_it_succeeds()
    {
        await using var app = await StartAsync(
            queue, Add, (message, _) => message.Attempt < 7 ? throw new IOException() : Task.CompletedTask);
        using var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = queue.Server.KafkaAddress }).Build();

        await producer.ProduceAsync($"{_topic}.{_topic}.retry", new()
        {
            Key = "ann",
            Value = """{"customer": "ann", "number": 1}""",
            Headers = [new Header(MessageHeaders.Attempt, "5"u8.ToArray())],
        });

        Assert.Equal(7, (await app.HandledAsync(1))[0].Attempt);
    }

    private static Task HoldAnnAsync(ReceivedMessage<Order> message, CancellationToken stop) =>
        message.Value.Customer is "ann" ? throw new IOException() : Task.CompletedTask;

    // The message at offset 0 is held, and the next two are done.
    private async Task LeaveRecordAsync()
    {
        await using var first = await StartAsync(queue, Add, HoldAnnAsync);
        await first.SendAsync(_topic, "ann", 0);
        await first.Log.WhenAsync("attempt 2 at message");
        await first.SendAsync(_topic, "bob", 1);
        await first.SendAsync(_topic, "bob", 2);
        await first.HandledAsync(2);
    }

    private void Add(IServiceCollection services) =>
        services.AddMessageHandler<Order, Handler>(_topic).Group(_topic).RetryAfter(_soon);
}
