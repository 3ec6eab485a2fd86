using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Delays;
using Sampan.Queue.Machine;

namespace Sampan.Queue.Hosting;

/// <summary>Messages of one topic that the retention deletes although they are still needed.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The consumer group that misses the most messages; null for dead letters.</param>
/// <param name="Count">How many messages it misses in one region.</param>
internal sealed record UnreadMessages(string Topic, string? Group, long Count)
{
    /// <summary>Compares the deletions of a region with the committed offsets.</summary>
    /// <param name="machine">The region.</param>
    /// <param name="trims">Its partitions, and the offsets at which they will begin.</param>
    /// <param name="view">The topics.</param>
    /// <param name="readers">The readers of each topic.</param>
    public static List<UnreadMessages> Find(
        QueueMachine machine, List<PartitionTrim> trims, CatalogView view, ILookup<long, TopicReader> readers)
    {
        var found = new List<UnreadMessages>();
        foreach (var ofTopic in trims.GroupBy(trim => trim.Partition.Topic))
        {
            var topic = view.FindTopic(ofTopic.Key)?.Name ?? string.Empty;
            var losses = DeadLetters.IsTopic(topic)
                ? [new(topic, Group: null, CountUnread(ofTopic, _ => 0))]
                : readers[ofTopic.Key].Select(
                    reader => new UnreadMessages(topic, reader.Group, CountUnread(ofTopic, reader.NeededFrom)));
            if (losses.MaxBy(loss => loss.Count) is { Count: > 0 } largest)
            {
                found.Add(largest);
            }
        }

        return found;

        long CountUnread(IEnumerable<PartitionTrim> some, Func<int, long> neededFrom) => some.Sum(
            trim => machine.GetStatus(trim.Partition).CountBetween(neededFrom(trim.Partition.Number), trim.Offset));
    }
}
