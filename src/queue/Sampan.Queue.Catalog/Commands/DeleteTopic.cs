namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Deletes a topic and the offsets that consumer groups have committed for it. The leaders of its regions then find
/// that its ID is gone, and drop its partitions.
/// </summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Id">The ID that the topic must have, or 0 for any.</param>
internal sealed record DeleteTopic(string Name, long Id = 0) : ICommand<CatalogState, TopicResult>
{
    private const int RememberedNamesMax = 1000;

    /// <inheritdoc/>
    public TopicResult Apply(CatalogState state, CommandContext context)
    {
        if (!state.Topics.TryGetValue(Name, out var topic) || (Id != 0 && Id != topic.Id))
        {
            return TopicResult.Unknown(Name);
        }

        state.Topics.Remove(Name);
        state.DeletedTopics.Remove(Name);
        state.DeletedTopics.Add(Name);
        if (state.DeletedTopics.Count > RememberedNamesMax)
        {
            state.TopicEnds?.Remove(state.DeletedTopics[0]);
            state.DeletedTopics.RemoveAt(0);
        }

        var lacksEnd = state.TopicEnds?.ContainsKey(Name) != true;
        var inUse = (state.DeletedInUse ?? []).Concat(lacksEnd && IsInUse(state) ? [Name] : [])
            .Intersect(state.DeletedTopics, StringComparer.Ordinal).ToArray();
        state.DeletedInUse = inUse.Length > 0 ? inUse : null;
        state.Consumers.RemoveTopic(Name);
        state.Version++;
        return TopicResult.Done(topic);
    }

    private bool IsInUse(CatalogState state) =>
        state.Consumers.Groups.Values.Any(group => group.Membership.FindTopics()?.Contains(Name) == true);
}
