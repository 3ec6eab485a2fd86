using Sampan.Placement.State;

namespace Sampan.Placement.Queries;

/// <summary>Lists the stores of the cluster, by ID.</summary>
/// <param name="WithRemoved">Whether it includes those that were removed.</param>
internal sealed record ListStores(bool WithRemoved = false) : IQuery<PlacementState, KnownStore[]>
{
    /// <inheritdoc/>
    public KnownStore[] Read(PlacementState state) =>
        [.. state.Stores.Values.Where(store => WithRemoved || !store.IsRemoved)];
}
