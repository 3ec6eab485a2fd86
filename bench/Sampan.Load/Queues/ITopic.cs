namespace Sampan.Load.Queues;

/// <summary>A producer and a consumer of one topic. In RabbitMQ, each partition is a queue.</summary>
internal interface ITopic : IAsyncDisposable
{
    /// <summary>Completes when a majority has the message on disk. Any thread.</summary>
    Task SendAsync(int partition, byte[] message, CancellationToken cancellation);
}
