namespace Sampan.Queue.Catalog.Commands;

/// <summary>Begins a new life for each partition of a region that has lost messages. The result is true.</summary>
/// <param name="Region">The group ID of the region.</param>
/// <param name="Lost">The last known term of the region.</param>
/// <param name="Term">The term in which the region continues.</param>
/// <param name="Ends">By topic ID, the end offsets of the surviving replica; null if the offsets jump.</param>
internal sealed record CutPartitions(
    ulong Region, RegionTerm Lost, ulong Term, Dictionary<long, Dictionary<int, long>>? Ends)
    : ICommand<CatalogState, bool>
{
    // More rebalances than the coordinator can have begun without storing them.
    private const int SkippedRebalances = 1000;

    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        state.UseLives()[Region] = Term;
        state.Losses++;
        Topic[] topics = [.. state.Topics.Values.Where(topic => topic.Regions.Contains(Region))];
        foreach (var topic in topics)
        {
            PartitionLives.Cut(state, topic, number => topic.Regions[number] == Region ? LifeOf(topic, number) : null);
        }

        EndMemberships(state, Ends is null ? [] : [.. topics.Select(topic => topic.Name)]);
        return true;

        EpochEntry LifeOf(Topic topic, int number)
        {
            var epoch = LeaderEpochs.AfterLoss(LeaderEpochs.OfLeader(topic, number, Lost), context.Time);
            var end = Ends?.GetValueOrDefault(topic.Id)?.GetValueOrDefault(number) ?? 0;
            return new(epoch, Ends is null ? EpochEntry.AfterJump : Math.Max(end, topic.FirstOffsetOf(number)), Term);
        }
    }

    // Their consumers then join again, and continue at the lowered offsets instead of committing their own again.
    private static void EndMemberships(CatalogState state, string[] topics)
    {
        foreach (var group in state.Consumers.Groups.Values)
        {
            var ended = group.Membership;
            if (topics.Any(group.Offsets.ContainsKey) || ended.FindTopics()?.Overlaps(topics) == true)
            {
                group.Membership = ended with
                {
                    Revision = ended.Revision + SkippedRebalances,
                    Generation = ended.Generation + SkippedRebalances,
                    Protocol = string.Empty,
                    Members = [],
                };
            }
        }
    }
}
