namespace Sampan.Placement.Commands;

/// <summary>Reports that a region has reached its goal, or cannot reach it.</summary>
/// <param name="Region">The region.</param>
/// <param name="Decision">The decision that set the goal.</param>
/// <param name="Failure">Why the goal cannot be reached, in plain English; null if it was.</param>
/// <remarks>
/// The store first reports the region as it is now, because the next decisions depend on this. The result is false if
/// the region has another goal by now; then nothing changes.
/// </remarks>
internal sealed record EndGoal(ulong Region, ulong Decision, string? Failure = null) : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        if (!state.Regions.TryGetValue(Region, out var region) || region.Goal?.Decision != Decision)
        {
            return false;
        }

        GoalChanges.End(state, region, Failure, context.Time);
        return true;
    }
}
