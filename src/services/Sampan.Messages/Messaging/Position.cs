using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>A place in a partition. After a restore, an offset can have another message, with a higher epoch.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Epoch">The leader epoch of the message there or before it; null if it is unknown.</param>
internal readonly record struct Position(long Offset, int? Epoch)
{
    /// <summary>Returns the position of a message or of a commit.</summary>
    public static Position Of(TopicPartitionOffset offset) => new(offset.Offset.Value, offset.LeaderEpoch);

    /// <summary>Whether a consumer that has reached the other position has passed this one.</summary>
    public bool IsBefore(Position other) => Offset < other.Offset && !(Epoch > other.Epoch);

    /// <summary>Returns it in the form that a consumer commits.</summary>
    public TopicPartitionOffset In(TopicPartition partition) => new(partition, Offset, Epoch);
}
