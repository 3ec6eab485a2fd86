using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>The locks of the partitions in which a call still runs after a rebalance. The methods block.</summary>
internal interface IHandovers
{
    /// <summary>Locks partitions. Returns false if it cannot, or if the next owner might ignore the locks.</summary>
    bool TryLock(IEnumerable<TopicPartition> partitions);

    /// <summary>Deletes the lock of a partition. Returns false if the cluster does not answer.</summary>
    bool TryUnlock(TopicPartition partition);

    /// <summary>Returns which of these partitions are locked; null if the cluster does not tell.</summary>
    HashSet<TopicPartition>? FindLocked(IEnumerable<TopicPartition> partitions);
}
