using Sampan.Model;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Kafka.Requests;

/// <summary>A partition that a request names, and what the response says about it.</summary>
internal abstract class RequestedPartition(int number)
{
    /// <summary>The number of the partition in its topic.</summary>
    public int Number => number;

    /// <summary>The topic; null until it is found.</summary>
    public Topic? Topic { get; set; }

    /// <summary>The ID of a partition that was found.</summary>
    public PartitionId Id => new(Topic?.Id ?? -1, number);

    /// <summary>The region of a partition that was found.</summary>
    public GroupId Region => new(Topic?.Regions[number] ?? 0);

    /// <summary>The offset at which a partition that was found begins.</summary>
    public long FirstOffset => Topic?.FirstOffsetOf(number) ?? 0;

    /// <summary>The error of the response.</summary>
    public KafkaError Error { get; set; }

    /// <summary>The offset that the request names, or that the response returns.</summary>
    public long Offset { get; set; } = -1;

    /// <summary>The offset of the partition's first message; -1 if it is not known.</summary>
    public long StartOffset { get; set; } = -1;
}
