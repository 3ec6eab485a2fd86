namespace Sampan.Queue.Catalog.Queries;

/// <summary>Lists consumer groups with their offsets, ordered by name.</summary>
/// <param name="Name">The name of the only group to list, or null for all.</param>
internal sealed record ListConsumerGroups(string? Name = null) : IQuery<CatalogState, ConsumerGroupSummary[]>
{
    /// <inheritdoc/>
    public ConsumerGroupSummary[] Read(CatalogState state) =>
    [
        .. state.Consumers.Groups
            .Where(pair => Name is null || string.Equals(pair.Key, Name, StringComparison.Ordinal))
            .Select(pair =>
                new ConsumerGroupSummary(pair.Key, pair.Value.Membership.Members.Length, pair.Value.CopyOffsets())),
    ];
}
