namespace Sampan.Placement.Earlier;

/// <summary>Reads <see cref="PlacementState.AreRegionsUpgraded"/> for stores and clients of version 0.4.</summary>
internal sealed record ReadUpgrade : IQuery<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Read(PlacementState state) => state.AreRegionsUpgraded;
}
