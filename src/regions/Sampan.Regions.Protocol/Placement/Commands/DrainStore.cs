namespace Sampan.Placement.Commands;

/// <summary>
/// Moves all replicas of a store to others, before it is removed; or ends this. The result is whether this is new.
/// </summary>
/// <param name="Store">The ID of the store.</param>
/// <param name="IsDraining">Whether the replicas move away.</param>
internal sealed record DrainStore(ulong Store, bool IsDraining) : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        if (!state.Stores.TryGetValue(Store, out var store) || store.IsRemoved)
        {
            throw new CommandException($"there is no store {state.NameOf(Store)}");
        }

        var isNew = store.IsDraining != IsDraining;
        store.IsDraining = IsDraining;
        return isNew;
    }
}
