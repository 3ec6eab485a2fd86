namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Precedes <see cref="DeleteTopic"/>, and stores where the next topic with this name begins. The result is whether the
/// topic exists.
/// </summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Id">Its ID.</param>
/// <param name="Offsets">The final end offset of each partition, or <see cref="Topic.UnknownOffset"/>.</param>
/// <param name="Terms">The terms of the queue regions, by group ID.</param>
internal sealed record EndTopic(string Name, long Id, long[] Offsets, Dictionary<ulong, RegionTerm> Terms)
    : ICommand<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        if (!state.Topics.TryGetValue(Name, out var topic) || topic.Id != Id)
        {
            return false;
        }

        var known = state.UseLives();
        foreach (var (region, term) in Terms)
        {
            known[region] = term.Term;
        }

        var epoch = topic.Regions.Index().Max(
            region => LeaderEpochs.OfLeader(topic, region.Index, Terms.GetValueOrDefault(region.Item) ?? new(0)));
        state.TopicEnds ??= [with(StringComparer.Ordinal)];
        state.TopicEnds[Name] = topic.EndAt(Offsets, epoch);
        return true;
    }
}
