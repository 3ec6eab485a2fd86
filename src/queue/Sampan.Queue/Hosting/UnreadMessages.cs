using Sampan.Queue.Catalog;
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
    /// <param name="state">The catalog.</param>
    /// <param name="trims">For each topic, its partitions and the offsets at which they will begin.</param>
    public static List<UnreadMessages> Find(
        CatalogState state, ILookup<string, (PartitionStatus Status, long Offset)> trims)
    {
        var handlers = FindHandlers(state).ToLookup(one => one.Topic, one => one.Group, StringComparer.Ordinal);
        var readers = state.Consumers.Groups
            .SelectMany(group => group.Value.Offsets.Keys.Where(trims.Contains), (group, topic) => (topic, group.Key))
            .ToLookup(one => one.topic, one => one.Key, StringComparer.Ordinal);
        return
        [
            .. trims.Select(topic => (DeadLetters.IsTopic(topic.Key)
                    ? [null]
                    : readers[topic.Key].Union<string?>(handlers[topic.Key], StringComparer.Ordinal))
                .Select(group => new UnreadMessages(topic.Key, group, CountUnread(topic.Key, group)))
                .Where(unread => unread.Count > 0).MaxBy(unread => unread.Count)).OfType<UnreadMessages>(),
        ];

        // Without an offset, a handler begins with the oldest message. Other consumers may want only new ones.
        long CountUnread(string topic, string? group)
        {
            var offsets = group is null ? null : state.Consumers.Groups.GetValueOrDefault(group);
            var first = group is null || handlers[topic].Contains(group, StringComparer.Ordinal) ? 0 : long.MaxValue;
            return trims[topic].Sum(trim => Math.Max(
                0,
                trim.Status.CountFrom(offsets?.FindOffset(topic, trim.Status.Partition.Number)?.Offset ?? first)
                    - trim.Status.CountFrom(trim.Offset)));
        }
    }

    // The topic TOPIC.GROUP.retry shows a handler, even one that has been down for so long that its group has expired.
    private static IEnumerable<(string Topic, string Group)> FindHandlers(CatalogState state)
    {
        const string Suffix = DeadLetters.RetrySuffix;
        foreach (var retries in state.Topics.Keys.Where(name => name.EndsWith(Suffix, StringComparison.Ordinal)))
        {
            // Both names can contain dots.
            var both = retries[..^Suffix.Length];
            var splits = Enumerable.Range(0, both.Length).Reverse().Where(dot => both[dot] == '.')
                .Select(dot => (Topic: both[..dot], Group: both[(dot + 1)..]))
                .Where(split => state.Topics.ContainsKey(split.Topic))
                .OrderByDescending(split => state.Consumers.Groups.ContainsKey(split.Group));
            foreach (var (topic, group) in splits.Take(1))
            {
                yield return (topic, group);
                yield return (retries, group);
            }
        }
    }
}
