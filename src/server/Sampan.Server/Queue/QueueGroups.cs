using Sampan.Etcd;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Server.Options;

namespace Sampan.Server.Queue;

/// <summary>
/// The groups of the message queue: its catalog and its regions. Every member hosts them, also one without a port for
/// Kafka clients. The cluster creates them when a client uses the queue for the first time.
/// </summary>
internal static class QueueGroups
{
    // A remembered producer needs about 250 bytes, so all of them get an eighth of the memory.
    private const int MemoryBytesPerProducer = 2048;

    /// <summary>Returns the settings of the queue.</summary>
    public static QueueStoreOptions OptionsOf(ServerOptions options, EtcdServiceOptions services, QueueLog log) => new()
    {
        Events = log,
        StoreId = options.Self.Id,
        ClusterId = options.ClusterId,
        Address = KafkaSettings.AddressOf(options),
        DefaultPartitions = options.KafkaDefaultPartitions,
        ProducersMax = options.KafkaProducersMax > 0
            ? options.KafkaProducersMax
            : MemoryBudget.OfProcess().TotalBytes / MemoryBytesPerProducer,
        InitialRebalanceDelay = options.KafkaRebalanceDelay,
        GroupRetention = options.KafkaGroupRetention,
        RequestTimeout = services.RequestTimeout,
        IsConnected = services.IsConnected,
        ElectionTimeout = options.ElectionTimeout,
        Files = options.QueueFileBytes is var bytes and not 0
            ? QueueOptions.Default with { FileBytes = bytes, CheckpointBytes = bytes, CheckpointPartitionBytes = 0 }
            : QueueOptions.Default,
    };

    /// <summary>Whether a group belongs to the queue.</summary>
    public static bool Has(GroupId group) => group == CatalogAccess.Id || RegionNumber.IsQueue(RegionNumber.Of(group));

    /// <summary>Declares the groups of a store.</summary>
    public static IReadOnlyList<HostedGroup> Create(QueueStore queue) =>
    [
        new HostedGroup
        {
            Id = CatalogAccess.Id,
            IsOnDemand = true,
            Machines = queue.Catalog.Range.Machines,
            Kind = queue.Catalog.Range,
            Appeared = queue.Catalog.Changes.Raise,
        },
        new HostedGroup
        {
            Id = new GroupId(queue.Range.First),
            Last = new GroupId(queue.Range.Last),
            IsOnDemand = true,
            Machines = queue.Machines,
            Kind = queue.Range,
            CopiesMembers = false,
        },
    ];
}
