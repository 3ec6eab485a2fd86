using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Delays;

namespace Sampan.Queue.Hosting;

/// <summary>A topic that keeps messages beyond the default retention, because they still wait.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Handler">The consumer group that has not handled them; null if no group reads the topic.</param>
internal sealed record OverdueMessages(string Topic, string? Handler)
{
    /// <summary>Returns the trims that the age of their messages alone would cause in some regions.</summary>
    public static List<(Topic Topic, PartitionStatus Status, long Offset)> ListOld(
        IEnumerable<QueueMachine> machines, CatalogView view, DateTimeOffset now)
    {
        var old = new List<(Topic, PartitionStatus, long)>();
        foreach (var machine in machines)
        {
            foreach (var status in machine.GetPartitions())
            {
                if (view.FindTopic(status.Partition.Topic) is { RetentionMs: { } age } topic
                    && !DelayedTopic.Is(topic.Name)
                    && machine.PlanRetention(status.Partition, new(age, SizeBytes: -1), now.UtcTicks) is { } trim)
                {
                    old.Add((topic, status, trim.Offset));
                }
            }
        }

        return old;
    }

    /// <summary>Returns the topics whose holds prevent such trims, ordered by name.</summary>
    public static OverdueMessages[] Find(
        List<(Topic Topic, PartitionStatus Status, long Offset)> old, ILookup<long, TopicReader> readers)
    {
        var found = new SortedDictionary<string, OverdueMessages>(StringComparer.Ordinal);
        foreach (var (topic, status, offset) in old)
        {
            var hold = RetentionHold.Of(topic, status.Partition.Number, readers[topic.Id]);
            if (status.CountBetween(hold.Offset, offset) > 0)
            {
                found.TryAdd(topic.Name, new(topic.Name, hold.Handler));
            }
        }

        return [.. found.Values];
    }
}
