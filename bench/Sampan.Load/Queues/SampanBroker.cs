using Confluent.Kafka;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Three members of Sampan, used through Confluent.Kafka.</summary>
internal sealed class SampanBroker(RegionCluster cluster) : IBroker
{
    /// <inheritdoc/>
    public double ReadCpuSeconds() => cluster.ReadCpuSeconds();

    /// <inheritdoc/>
    public async Task<ITopic> OpenAsync(
        Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation)
    {
        await KafkaClients.CreateTopicAsync(workload.Topic, workload.Partitions, cancellation);
        return new KafkaTopic(workload, handler);
    }

    private sealed class KafkaTopic(Workload workload, Action<ReadOnlyMemory<byte>> handler) : ITopic
    {
        private readonly IProducer<Null, byte[]> _producer = KafkaClients.CreateProducer(workload.IsBatched);
        private readonly ConsumerThread _consumer = new(KafkaClients.Servers, workload.Topic, value => handler(value));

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
