namespace Sampan.Queue.Catalog;

/// <summary>Begins the lives of partitions in the state of the catalog.</summary>
internal static class PartitionLives
{
    /// <summary>Returns a topic whose new partitions, from this number on, have their first life.</summary>
    /// <remarks>The catalog stores none before its first deletion or loss.</remarks>
    public static Topic Begin(CatalogState state, Topic topic, int firstNumber, DateTimeOffset now)
    {
        if (state.RegionTerms is not { } terms)
        {
            return topic;
        }

        var epoch = LeaderEpochs.After(topic.Predecessor?.Epoch ?? 0, now, hasHadLoss: state.Losses > 0);
        return topic with { Lives = [.. Enumerable.Range(0, topic.Partitions).Select(LivesOf)] };

        EpochEntry[] LivesOf(int number) => number < firstNumber
            ? topic.LivesOf(number)
            : [new(epoch, topic.FirstOffsetOf(number), terms.GetValueOrDefault(topic.Regions[number]))];
    }

    /// <summary>
    /// Begins further lives after a loss, and lowers the committed offsets above them. Such an offset would let its
    /// consumer group skip new messages.
    /// </summary>
    /// <param name="state">The state.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="next">Returns the new life of a partition; null if it has lost nothing.</param>
    public static void Cut(CatalogState state, Topic topic, Func<int, EpochEntry?> next)
    {
        var lives = Enumerable.Range(0, topic.Partitions).Select(topic.LivesOf).ToArray();
        for (var number = 0; number < lives.Length; number++)
        {
            if (next(number) is { } life)
            {
                lives[number] = [.. lives[number].Where(earlier => earlier.Offset < life.Offset), life];
            }
        }

        var groups = state.Consumers.Groups.Values.Select(group => group.Offsets.GetValueOrDefault(topic.Name));
        foreach (var offsets in groups.OfType<SortedDictionary<int, Consumers.CommittedOffset>>())
        {
            foreach (var (number, committed) in offsets.ToArray())
            {
                if (next(number) is { } life && committed.Offset > life.Offset)
                {
                    offsets[number] = committed with { Offset = life.Offset, LeaderEpoch = LeaderEpochs.None };
                }
            }
        }

        state.Topics[topic.Name] = topic with { Lives = lives };
    }
}
