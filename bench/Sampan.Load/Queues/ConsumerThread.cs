using Confluent.Kafka;

namespace Sampan.Load.Queues;

/// <summary>The only member of a consumer group. It passes each value of a topic to a handler.</summary>
internal sealed class ConsumerThread : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Starts it at the beginning of the topic.</summary>
    public ConsumerThread(string servers, string topic, Action<byte[]> handler)
    {
#pragma warning disable RS0030 // The client only has a blocking call, and the caller needs its exception.
        Ended = Task.Factory.StartNew(
            () => Consume(servers, topic, handler), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
#pragma warning restore RS0030
    }

    /// <summary>Fails if the consumer or the handler does.</summary>
    public Task Ended { get; }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private void Consume(string servers, string topic, Action<byte[]> handler)
    {
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = topic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SocketNagleDisable = true,

            // By default, the client stops fetching for a second whenever its buffer is full.
            FetchQueueBackoffMs = 10,
            ConsumeResultFields = "none",
        }).Build();
        consumer.Subscribe(topic);
        while (true)
        {
            handler(consumer.Consume(_stop.Token).Message.Value);
        }
    }
}
