namespace Sampan.Queue.Catalog.Commands;

/// <summary>
/// Removes the address of a member that left the cluster or no longer accepts Kafka's clients. The result is whether
/// the member had an address.
/// </summary>
/// <param name="Store">The ID of the member's store.</param>
internal sealed record RemoveMember(ulong Store) : ICommand<CatalogState, bool>
{
    /// <inheritdoc/>
    public bool Apply(CatalogState state, CommandContext context)
    {
        state.Version++;
        return state.Members.Remove(Store);
    }
}
