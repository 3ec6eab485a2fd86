using System.Net;
using System.Runtime.CompilerServices;
using Confluent.Kafka;
using Sampan.Io;
using Sampan.Model;
using Sampan.Queue.Machine;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Queue;

/// <summary>Starts members with a port for Kafka clients, and uses their queue.</summary>
internal static class QueueMembers
{
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    public static ServerOptions[] OptionsOf(int members, string folder) =>
    [
        .. TestStore.OptionsOf(members, folder).Zip(
            Ports.Take(members), (one, port) => one with { KafkaEndpoint = new IPEndPoint(IPAddress.Loopback, port) }),
    ];

    public static string AddressOf(params IEnumerable<TestStore> members) =>
        string.Join(',', members.Select(member => member.Options.KafkaEndpoint));

    public static IProducer<Null, string> Producer(string address) => new ProducerBuilder<Null, string>(
        new ProducerConfig { BootstrapServers = address, EnableIdempotence = true })
        .SetLogHandler((_, _) => { })
        .Build();

    /// <summary>Reads this many messages from the beginning of a partition.</summary>
    public static string[] Read(string address, TopicPartition partition, int count)
    {
        using var consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = address, GroupId = "test", EnableAutoCommit = false })
            .SetLogHandler((_, _) => { })
            .Build();
        using var limit = new CancellationTokenSource(_limit, new BootTimeProvider());
        consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));
        return [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(limit.Token).Message.Value)];
    }

    /// <summary>Returns a member's replica of a partition; null if it has none.</summary>
    public static PartitionStatus? StatusOf(TestStore member, Sampan.Queue.Catalog.Topic topic, int partition) =>
        member.Server.Queue.Machines.Find(new GroupId(topic.Regions[partition]))
            ?.GetStatus(new PartitionId(topic.Id, partition));

    public static void DamageOnlyFile(TestStore member)
    {
        var paths = Directory.GetFiles($"{member.Options.DataPath}/queue", "*-0-0", SearchOption.AllDirectories);
        using var file = new OsFileSystem().Open(paths.Single(), FileOpenMode.ReadWrite);
        file.Write(RecordBatch.HeaderBytes, [0xFF]);
    }

    public static Task UntilAsync(Func<bool> isTrue, [CallerArgumentExpression(nameof(isTrue))] string what = "") =>
        Poll.UntilAsync(isTrue, what);
}
