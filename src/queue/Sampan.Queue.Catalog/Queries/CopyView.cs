namespace Sampan.Queue.Catalog.Queries;

/// <summary>Returns what a <see cref="CatalogView"/> needs of the state; null if nothing has changed.</summary>
/// <param name="Version">The version that the caller has.</param>
internal sealed record CopyView(long Version) : IQuery<CatalogState, CatalogState?>
{
    /// <inheritdoc/>
    public CatalogState? Read(CatalogState state)
    {
        if (state.Version <= Version)
        {
            return null;
        }

        var copy = new CatalogState
        {
            Format = state.Format,
            Version = state.Version,
            LastTopicId = state.LastTopicId,
            Losses = state.Losses,
            DeletedInUse = state.DeletedInUse,
        };
        copy.DeletedTopics.AddRange(state.DeletedTopics);
        state.Members.ToList().ForEach(member => copy.Members.Add(member.Key, member.Value));
        state.Topics.ToList().ForEach(topic => copy.Topics.Add(topic.Key, topic.Value));
        return copy;
    }
}
