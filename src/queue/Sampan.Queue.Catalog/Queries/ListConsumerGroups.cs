namespace Sampan.Queue.Catalog.Queries;

/// <summary>Lists consumer groups with their offsets, ordered by name.</summary>
/// <param name="Name">The name of the only group to list, or null for all.</param>
/// <param name="After">Asks for one page, which begins after this name.</param>
internal sealed record ListConsumerGroups(string? Name = null, string? After = null)
    : IQuery<CatalogState, ConsumerGroupSummary[]>
{
    // A client accepts 4 MiB. The other two numbers are upper bounds for the JSON.
    private const int PageBytes = 1 << 20, ObjectBytes = 100, CharacterBytes = 6;

    /// <inheritdoc/>
    public ConsumerGroupSummary[] Read(CatalogState state)
    {
        var (page, bytes) = (new List<ConsumerGroupSummary>(), 0L);
        var wanted = state.Consumers.Groups.Where(pair => string.CompareOrdinal(pair.Key, After) > 0
            && (Name is null || string.Equals(pair.Key, Name, StringComparison.Ordinal)));
        foreach (var (name, group) in wanted.TakeWhile(_ => bytes < PageBytes))
        {
            page.Add(new ConsumerGroupSummary(name, group.Membership.Members.Length, group.CopyOffsets())
            {
                Owners = Name is null ? null : Array.ConvertAll(group.Membership.Members, PartitionOwner.Of),
            });
            bytes += After is null ? 0 : SizeOf(name) + page[^1].Topics.Sum(
                topic => SizeOf(topic.Topic) + topic.Offsets.Sum(offset => SizeOf(offset.Metadata)));
        }

        return [.. page];
    }

    private static long SizeOf(string text) => ObjectBytes + (CharacterBytes * text.Length);
}
