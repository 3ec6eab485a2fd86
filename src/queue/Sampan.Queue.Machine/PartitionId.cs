namespace Sampan.Queue.Machine;

/// <summary>A partition: the ID of its topic, and its number in that topic.</summary>
internal readonly record struct PartitionId(long Topic, int Number) : IComparable<PartitionId>
{
    /// <summary>The source of the messages that commit with writes. No topic has its ID.</summary>
    public static PartitionId OfWrites => new(Topic: 0, Number: 0);

    /// <summary>Whether a partition can have this ID.</summary>
    public bool IsValid => Topic >= 0 && Number >= 0;

    /// <summary>Orders by topic, then by number.</summary>
    public int CompareTo(PartitionId other) =>
        Topic != other.Topic ? Topic.CompareTo(other.Topic) : Number.CompareTo(other.Number);
}
