namespace Sampan.Placement.Commands;

/// <summary>
/// Records that a store was removed from the cluster. Its replicas are replaced, and its reports ignored. The result is
/// whether this is new.
/// </summary>
/// <param name="Store">The ID of the store.</param>
internal sealed record RemoveStore(ulong Store) : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        if (!state.Stores.TryGetValue(Store, out var store) || store.IsRemoved)
        {
            return false;
        }

        store.IsRemoved = true;

        // These do not exist, and no other store may create them.
        foreach (var region in state.Regions.Values.Where(region => region.Creator == Store).ToArray())
        {
            var reason = $"{store.Name} was removed before it created region {RegionNumber.NameOf(region.Region)}";
            foreach (var source in state.Regions.Values.Where(source => source.Goal?.Target == region.Region))
            {
                GoalChanges.End(state, source, reason, context.Time);
            }

            GoalChanges.End(state, region, reason, context.Time);
            state.Regions.Remove(region.Region);
        }

        return true;
    }
}
