using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Sampan.Base;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Clients of Confluent.Kafka for the members of a <see cref="RegionCluster"/>.</summary>
internal static class KafkaClients
{
    private const int Senders = 4096;

    /// <summary>The addresses of all members.</summary>
    public static string Servers =>
        string.Join(',', Enumerable.Range(0, RegionCluster.Members).Select(RegionCluster.KafkaAddressOf));

    /// <summary>Returns a client for administration. It does not log the connections that a kill ends.</summary>
    public static IAdminClient CreateAdmin(string? servers = null) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers ?? Servers })
            .SetLogHandler((_, _) => { }).Build();

    /// <summary>Returns an idempotent producer that collects batches as by default, or that sends at once.</summary>
    public static IProducer<Null, byte[]> CreateProducer(bool isBatched, string? servers = null) =>
        new ProducerBuilder<Null, byte[]>(new ProducerConfig
        {
            BootstrapServers = servers ?? Servers,
            EnableIdempotence = true,
            LingerMs = isBatched ? null : 0,
            SocketNagleDisable = true,
            DeliveryReportFields = "none",
        }).SetLogHandler((_, _) => { }).Build();

    /// <summary>Creates a topic.</summary>
    public static Task CreateTopicAsync(string name, int partitions, CancellationToken cancellation) =>
        CreateTopicAsync(Servers, name, partitions, cancellation);

    /// <summary>Creates a topic in any cluster.</summary>
    public static async Task CreateTopicAsync(
        string servers, string name, int partitions, CancellationToken cancellation)
    {
        using var admin = CreateAdmin(servers);
        await admin.CreateTopicsAsync([new TopicSpecification { Name = name, NumPartitions = partitions }])
            .WaitAsync(cancellation);
    }

    /// <summary>Sends so many messages as fast as possible. The function sends the message with a number.</summary>
    public static async Task SendAsync(long count, Func<IProducer<Null, byte[]>, long, Task> sendAsync)
    {
        using var producer = CreateProducer(isBatched: true);
        var next = -1L;
        await Task.WhenAll(Enumerable.Range(0, Senders).Select(async _ =>
        {
            while (Interlocked.Increment(ref next) is var number && number < count)
            {
                await sendAsync(producer, number);
            }
        }));
    }

    /// <summary>Sends so many random messages of 1 KB, to one partition after the other.</summary>
    public static Task FillAsync(string topic, int partitions, long count, CancellationToken cancellation)
    {
        var message = new Message<Null, byte[]> { Value = new byte[Traffic.MessageBytes] };
        new Prng(1).Fill(message.Value);
        return SendAsync(count, (producer, number) =>
            producer.ProduceAsync(new TopicPartition(topic, (int)(number % partitions)), message, cancellation));
    }
}
