using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Sampan.Load.Queues;

/// <summary>Three members of Sampan, used through Confluent.Kafka.</summary>
internal sealed class SampanBroker(TimeProvider time) : IBroker
{
    private const int PeerPorts = 100;
    private const int KafkaPorts = 200;

    private readonly BrokerProcesses _processes = new();
    private readonly List<int> _ids = [];

    /// <inheritdoc/>
    public IReadOnlyList<int> ProcessIds => _ids;

    private static string Servers => string.Join(',', AddressesFrom(KafkaPorts));

    /// <inheritdoc/>
    public async Task StartAsync(CancellationToken cancellation)
    {
        string[] peers = [.. AddressesFrom(PeerPorts).Select(address => $"http://{address}")];
        foreach (var (member, address) in AddressesFrom(0).Index())
        {
            var start = ServerProcess.Describe(
                Programs.Sampan, isEtcd: false, _processes.DataPath, member, $"http://{address}", peers);
            start.ArgumentList.Add("--listen-kafka-address");
            start.ArgumentList.Add(AddressesFrom(KafkaPorts)[member]);
            _ids.Add(_processes.Start(start));
        }

        try
        {
            foreach (var address in AddressesFrom(0))
            {
                await FirstRead.WaitAsync(cluster: null, new Uri($"http://{address}"), time, cancellation)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            _processes.RequireRunning();
        }
    }

    /// <inheritdoc/>
    public async Task<ITopic> OpenAsync(
        Workload workload, Action<ReadOnlyMemory<byte>> handler, CancellationToken cancellation)
    {
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Servers }).Build();
        var topic = new TopicSpecification { Name = workload.Topic, NumPartitions = workload.Partitions };
        await admin.CreateTopicsAsync([topic]).WaitAsync(cancellation).ConfigureAwait(false);
        return new KafkaTopic(workload, handler);
    }

    /// <inheritdoc/>
    public void Dispose() => _processes.Dispose();

    private static string[] AddressesFrom(int port) =>
        [.. Enumerable.Range(Programs.FirstPort + port, Traffic.Copies).Select(one => $"127.0.0.1:{one}")];

    private sealed class KafkaTopic : ITopic
    {
        private readonly string _name;
        private readonly IProducer<Null, byte[]> _producer;
        private readonly CancellationTokenSource _stop = new();
        private readonly Task _consumer;

        public KafkaTopic(Workload workload, Action<ReadOnlyMemory<byte>> handler)
        {
            _name = workload.Topic;
            _producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig
            {
                BootstrapServers = Servers,
                EnableIdempotence = true,
                LingerMs = workload.IsBatched ? null : 0,
                SocketNagleDisable = true,
                DeliveryReportFields = "none",
            }).Build();
            _consumer = Task.Factory.StartNew(
                () => Consume(handler), _stop.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }

        public Task SendAsync(int partition, byte[] message, CancellationToken cancellation) =>
            _consumer.IsFaulted ? _consumer : _producer.ProduceAsync(
                new TopicPartition(_name, partition), new Message<Null, byte[]> { Value = message }, cancellation);

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _consumer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _producer.Dispose();
            _stop.Dispose();
        }

        private void Consume(Action<ReadOnlyMemory<byte>> handler)
        {
            using var consumer = new ConsumerBuilder<Ignore, byte[]>(new ConsumerConfig
            {
                BootstrapServers = Servers,
                GroupId = _name,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                SocketNagleDisable = true,

                // By default, the client stops fetching for a second whenever its buffer is full.
                FetchQueueBackoffMs = 10,
                ConsumeResultFields = "none",
            }).Build();
            consumer.Subscribe(_name);
            while (true)
            {
                handler(consumer.Consume(_stop.Token).Message.Value);
            }
        }
    }
}
