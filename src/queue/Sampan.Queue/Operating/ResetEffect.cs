using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Operating;

/// <summary>How many messages a consumer group skips and repeats after a reset of its offsets.</summary>
internal readonly record struct ResetEffect(long Skipped, long Repeated)
{
    /// <summary>Returns the committed offsets of a group in a topic, by partition.</summary>
    public static Dictionary<int, long> OffsetsOf(ConsumerGroupSummary? group, string topic) =>
        (group?.Topics ?? []).Where(one => string.Equals(one.Topic, topic, StringComparison.Ordinal))
        .SelectMany(one => one.Offsets).ToDictionary(one => one.Partition, one => one.Offset);

    /// <summary>Adds a partition. Without a committed offset, a group has handled none of its messages.</summary>
    public ResetEffect Add(PartitionStatus status, long committed, long planned) =>
        new(Skipped + status.CountBetween(committed, planned), Repeated + status.CountBetween(planned, committed));
}
