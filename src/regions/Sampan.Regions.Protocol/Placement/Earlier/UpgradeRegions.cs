namespace Sampan.Placement.Earlier;

/// <summary>Sets <see cref="PlacementState.AreRegionsUpgraded"/>.</summary>
internal sealed record UpgradeRegions : ICommand<PlacementState, bool>
{
    /// <summary>Returns true.</summary>
    public bool Apply(PlacementState state, CommandContext context) => state.AreRegionsUpgraded = true;
}
