using System.Net;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>The settings of the message queue on one member.</summary>
internal sealed record QueueStoreOptions
{
    /// <summary>The ID of this member's store.</summary>
    public required ulong StoreId { get; init; }

    /// <summary>The ID of the cluster.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The address at which Kafka clients reach this member; null if it serves none.</summary>
    public required DnsEndPoint? Address { get; init; }

    /// <summary>The further addresses of this member, for clients in other networks.</summary>
    public Catalog.KafkaListener[] Listeners { get; init; } = [];

    /// <summary>The time without a heartbeat after which a member of the consumer protocol is removed.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>The partitions of a topic that is created on first use; 0: no topic is created that way.</summary>
    public required int DefaultPartitions { get; init; }

    /// <summary>Whether a topic that asks for more replicas than the cluster has is refused.</summary>
    public bool RequiresReplicas { get; init; }

    /// <summary>The offsets that a partition skips after a recovery or a rescue; null if it jumps.</summary>
    public long? SkippedOffsets { get; init; }

    /// <summary>The most producers that all partitions of this member remember together.</summary>
    public required long ProducersMax { get; init; }

    /// <summary>The memory that the process may use.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>How long the first rebalance of a consumer group waits for another consumer.</summary>
    public TimeSpan InitialRebalanceDelay { get; init; }

    /// <summary>The time after which a consumer group without members and commits is deleted.</summary>
    public TimeSpan GroupRetention { get; init; } = Catalog.Consumers.ConsumerLimits.IdleTimeMax;

    /// <summary>How long a request may wait for a group, including the wait for its leader.</summary>
    public required TimeSpan RequestTimeout { get; init; }

    /// <summary>The election timeout of the groups.</summary>
    public required TimeSpan ElectionTimeout { get; init; }

    /// <summary>Returns whether another store is connected to this one.</summary>
    public required Func<ulong, bool> IsConnected { get; init; }

    /// <summary>Receives the events for the log.</summary>
    public required IQueueEvents Events { get; init; }

    /// <summary>The sizes of files and the distance of checkpoints.</summary>
    public required QueueOptions Files { get; init; }

    /// <summary>The interval at which the leader of a region looks for expired messages and deleted topics.</summary>
    public TimeSpan RetentionInterval { get; init; } = TimeSpan.FromMinutes(1);
}
