using Confluent.Kafka;
using Sampan.Server;

namespace Sampan.Messages.Tests;

/// <summary>The cluster that the tests of one class share. Each test has its own topic.</summary>
public sealed class SharedQueue : IAsyncLifetime
{
    private LocalServer? _server;

    public LocalServer Server => _server ?? throw new InvalidOperationException("The cluster has not started.");

    public async Task InitializeAsync() => _server = await LocalServer.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();

    /// <summary>Whether a topic exists, which its first message creates.</summary>
    public bool HasTopic(string topic)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Server.KafkaAddress })
            .Build();
        return admin.GetMetadata(MessageApp.Limit).Topics.Exists(one => one.Topic == topic);
    }

    /// <summary>Waits for the first messages of a topic, which a plain Kafka client reads.</summary>
    public async Task<List<Message<string?, string?>>> ReadAsync(string topic, int count)
    {
        using var consumer = new ConsumerBuilder<string?, string?>(new ConsumerConfig
        {
            BootstrapServers = Server.KafkaAddress,
            GroupId = $"{Guid.NewGuid()}",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }).Build();
        using (var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = Server.KafkaAddress, AllowAutoCreateTopics = true }).Build())
        {
            Assert.False(admin.GetMetadata(topic, MessageApp.Limit).Topics[0].Error.IsError);
        }

        consumer.Subscribe(topic);
        using var limit = new CancellationTokenSource(MessageApp.Limit);
        var messages = new List<Message<string?, string?>>();
        while (messages.Count < count)
        {
            // The call blocks its thread, which the other tests need too.
            await Task.Yield();
            limit.Token.ThrowIfCancellationRequested();
            if (consumer.Consume(TimeSpan.FromMilliseconds(20)) is { } received)
            {
                messages.Add(received.Message);
            }
        }

        return messages;
    }
}
