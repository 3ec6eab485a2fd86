using Confluent.Kafka;

namespace Sampan.Load.Queues;

/// <summary>Three servers of Sampan or Kafka, used through Confluent.Kafka.</summary>
internal sealed class KafkaBroker(string servers, Func<double> cpuSeconds) : IBroker
{
    /// <summary>Waits until all servers know a new topic.</summary>
    public Func<Workload, Task> AwaitTopic { get; init; } = _ => Task.CompletedTask;

    /// <inheritdoc/>
    public double ReadCpuSeconds() => cpuSeconds();

    /// <inheritdoc/>
    public async Task<ITopic> OpenAsync(
        Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation)
    {
        await KafkaClients.CreateTopicAsync(servers, workload.Topic, workload.Partitions, cancellation);
        await AwaitTopic(workload);
        return new KafkaTopic(servers, workload, handler);
    }

    private sealed class KafkaTopic(string servers, Workload workload, Action<ReadOnlyMemory<byte>> handler) : ITopic
    {
        private readonly IProducer<Null, byte[]> _producer = KafkaClients.CreateProducer(workload.IsBatched, servers);
        private readonly ConsumerThread _consumer = new(servers, workload.Topic, value => handler(value));

        public Task SendAsync(int partition, byte[] message, CancellationToken cancellation) =>
            _consumer.Ended.IsFaulted ? _consumer.Ended : _producer.ProduceAsync(
                new TopicPartition(workload.Topic, partition), new() { Value = message }, cancellation);

        public async ValueTask DisposeAsync()
        {
            await _consumer.DisposeAsync();
            _producer.Dispose();
        }
    }
}
