using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>Stores the text of a <see cref="HoldRecord"/> for each partition. The methods block.</summary>
internal interface IHoldRecords
{
    /// <summary>
    /// Returns the records that these partitions have; null if the cluster does not tell. A record is empty if a
    /// consumer without records can have owned its partition since it was written.
    /// </summary>
    Dictionary<TopicPartition, string>? TryRead(IReadOnlyList<TopicPartition> partitions);

    /// <summary>Replaces a record, or deletes it if there is no text. Returns false if that may have failed.</summary>
    bool TryWrite(TopicPartition partition, string? text);
}
