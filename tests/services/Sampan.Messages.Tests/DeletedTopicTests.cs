using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>A sender creates a new topic, but no deleted one. A handler declares its topic.</summary>
[Trait("Level", "Slow")]
public sealed class DeletedTopicTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Fact]
    public async Task A_running_sender_is_refused_until_a_handler_declares_the_topic()
    {
        // The Kafka client would otherwise wait 30 seconds for the topic to appear.
        await using var sender = await StartAsync(
            queue, services => services.ConfigureMessageSender(one => one.TopicMetadataPropagationMaxMs = 1));
        await sender.SendAsync("orders", "ann", 1);
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = queue.Server.KafkaAddress }).Build();
        await admin.DeleteTopicsAsync(["orders"], new() { RequestTimeout = Limit });

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => sender.SendAsync("orders", "ann", 2));
        Assert.Contains("It was deleted", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(admin.GetMetadata(Limit).Topics);

        await using var receiver = await StartAsync(queue, one => one.AddMessageHandler<Order, Handler>("orders"));
        await Poll.UntilAsync(
            () => Record.ExceptionAsync(() => sender.SendAsync("orders", "ann", 3)), failure => failure is null);
        Assert.Equal(3, (await receiver.HandledAsync(1))[0].Value.Number);
    }
}
