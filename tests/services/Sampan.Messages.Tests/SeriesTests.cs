using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Outbox;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: the outbox sends the messages of a key at once, but none of them after one that fails.</summary>
[Trait("Level", "Slow")]
public sealed class SeriesTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _topic = $"{Guid.NewGuid()}";

    [Fact]
    public async Task One_call_sends_a_series_up_to_a_delayed_message()
    {
        await using var app = await MessageApp.StartAsync(queue, services => services.AddMessageSender());
        List<OutboxEntry> entries = [.. Enumerable.Range(0, 100).Select(i => Create($"{i}"))];

        var outcome = await TargetOf(app).SendAsync([.. entries, Create("later", TimeSpan.FromDays(1))], default);

        Assert.Equal(new SendOutcome(100, Failure: null), outcome);
        Assert.Equal(entries.Select(one => one.Id), (await queue.ReadAsync(_topic, 100)).Select(one => one.Value));
    }

    /// <summary>
    /// With batches of one, the producer has further requests on their way when the cluster refuses one.
    /// </summary>
    [Theory]
    [InlineData(0, 1, 20_000)]
    [InlineData(7, 1, 20_000)]
    [InlineData(7, 1000, 20_000)]
    [InlineData(7, 1000, 2_000_000)]
    public async Task No_message_passes_one_that_is_too_large(int position, int batch, int size)
    {
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = queue.Server.KafkaAddress }).Build();
        await admin.CreateTopicsAsync(
            [new TopicSpecification { Name = _topic, Configs = new() { ["max.message.bytes"] = "10000" } }]);
        await using var app = await MessageApp.StartAsync(queue, services => services.ConfigureMessageSender(config =>
        {
            config.BatchNumMessages = batch;
            config.MessageSendMaxRetries = 1;
        }));
        List<OutboxEntry> entries = [.. Enumerable.Range(0, 30).Select(i => Create($"{i}"))];
        entries[position].Value = new byte[size];

        var sent = 0;
        SendOutcome outcome;
        do
        {
            outcome = await TargetOf(app).SendAsync(entries[sent..], default);
            sent += outcome.Count;
        }
        while (outcome.Failure is null && sent < entries.Count);

        Assert.Equal(position, sent);
        await TargetOf(app).SendAsync([Create("end")], default);
        List<string?> stored = [];
        while (!stored.Contains("end"))
        {
            var messages = await queue.ReadAsync(_topic, Math.Max(position, stored.Count) + 1);
            stored = [.. messages.Select(one => one.Value)];
        }

        Assert.Equal([.. entries.Take(position).Select(one => one.Id), "end"], stored.Distinct());
    }

    private static IOutboxTarget TargetOf(MessageApp app) => app.Services.GetRequiredService<IOutboxTarget>();

    private OutboxEntry Create(string text, TimeSpan? delay = null) => new()
    {
        Topic = _topic,
        Id = text,
        Key = "ann",
        Value = Encoding.UTF8.GetBytes(text),
        Headers = [],
        Delay = delay,
    };
}
