namespace Sampan.Queue.Catalog.Consumers;

/// <summary>A consumer group that reads a topic. The object never changes.</summary>
/// <param name="Group">The name of the consumer group.</param>
/// <param name="IsHandler">Whether it is one of the <see cref="HandlerGroups"/>.</param>
/// <param name="Offsets">Its committed offsets, by partition.</param>
internal sealed record TopicReader(string Group, bool IsHandler, IReadOnlyDictionary<int, long> Offsets)
{
    /// <summary>Copies the readers of some topics, by the ID of the topic.</summary>
    public static ILookup<long, TopicReader> Copy(CatalogState state, IReadOnlySet<long> topics)
    {
        var handled = HandlerGroups.FindTopics(state);
        var readers = new List<(long Topic, TopicReader Reader)>();
        foreach (var (name, group) in state.Consumers.Groups)
        {
            // A service keeps its offsets in a topic whose handler it has retired, so they do not count.
            var isHandler = handled.Contains(name);
            var read = isHandler
                ? handled[name]
                : group.Offsets.Keys.Union(
                    group.Membership.FindTopics() ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal);
            foreach (var topic in read.Select(state.Topics.GetValueOrDefault).OfType<Topic>())
            {
                if (topics.Contains(topic.Id))
                {
                    var offsets = (group.Offsets.GetValueOrDefault(topic.Name) ?? [])
                        .ToDictionary(pair => pair.Key, pair => pair.Value.Offset);
                    readers.Add((topic.Id, new TopicReader(name, isHandler, offsets)));
                }
            }
        }

        return readers.ToLookup(one => one.Topic, one => one.Reader);
    }

    /// <summary>Returns the first offset that the group still needs in a partition.</summary>
    /// <remarks>Without an offset, a handler begins with the oldest message. Others may want only new ones.</remarks>
    public long NeededFrom(int partition) => Offsets.GetValueOrDefault(partition, IsHandler ? 0 : long.MaxValue);
}
