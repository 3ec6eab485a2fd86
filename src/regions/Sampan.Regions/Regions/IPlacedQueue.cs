using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Regions;

/// <summary>What the placement of regions needs from the message queue of a store. Any thread.</summary>
internal interface IPlacedQueue
{
    /// <summary>Whether Kafka's clients can connect to this store. Otherwise it leads no queue region.</summary>
    bool HasKafkaAddress { get; }

    /// <summary>Returns the bytes of messages in this store's replica of a queue region.</summary>
    long SizeOf(GroupId region);

    /// <summary>
    /// Returns the command that a queue region must apply after a lost majority, before any of a client. The flag says
    /// that no replica was left. Throws a <see cref="RaftException"/>.
    /// </summary>
    Task<byte[]> PlanSkipAsync(GroupId region, bool isEmpty, CancellationToken cancellation);

    /// <summary>Lists the partitions of a queue region for a message. Throws a <see cref="RaftException"/>.</summary>
    Task<string> NamePartitionsAsync(GroupId region, CancellationToken cancellation);
}
