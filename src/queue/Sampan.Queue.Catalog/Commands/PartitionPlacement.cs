namespace Sampan.Queue.Catalog.Commands;

/// <summary>Chooses the queue regions of new partitions.</summary>
internal static class PartitionPlacement
{
    /// <summary>Returns the refusal if the cluster cannot have so many more partitions, otherwise null.</summary>
    public static TopicResult? CheckLimit(CatalogState state, int added)
    {
        var existing = state.Topics.Values.Sum(topic => topic.Partitions);
        return added <= CatalogState.PartitionsMax - existing ? null : TopicResult.Refused(
            TopicStatus.TooManyPartitions,
            $"a cluster can have {CatalogState.PartitionsMax} partitions, and this one already has {existing}");
    }

    /// <summary>
    /// Returns a region for each new partition: the candidate with the fewest partitions, and among equal ones the
    /// first. The caller can therefore spread a topic over several leaders through the order of the candidates.
    /// </summary>
    public static ulong[] Choose(CatalogState state, ulong[] candidates, int added)
    {
        if (candidates.Length == 0)
        {
            throw new CommandException("no queue region is ready for partitions");
        }

        var counts = new Dictionary<ulong, int>();
        foreach (var region in state.Topics.Values.SelectMany(topic => topic.Regions))
        {
            counts[region] = counts.GetValueOrDefault(region) + 1;
        }

        var chosen = new ulong[added];
        for (var i = 0; i < added; i++)
        {
            chosen[i] = candidates.MinBy(region => counts.GetValueOrDefault(region));
            counts[chosen[i]] = counts.GetValueOrDefault(chosen[i]) + 1;
        }

        return chosen;
    }
}
