namespace Sampan.Queue.Catalog.Queries;

/// <summary>Lists the topics, ordered by name.</summary>
internal sealed record ListTopics : IQuery<CatalogState, Topic[]>
{
    /// <inheritdoc/>
    public Topic[] Read(CatalogState state) => [.. state.Topics.Values];
}
