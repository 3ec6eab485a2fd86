namespace Sampan.Placement.Commands;

/// <summary>
/// Lets the placement leader give the keys of regions without a majority to others. The result is the number of the
/// decision, also if a rescue had begun before.
/// </summary>
/// <param name="Reason">Why, in plain English.</param>
internal sealed record BeginRescue(string Reason) : ICommand<PlacementState, ulong>
{
    /// <inheritdoc/>
    public ulong Apply(PlacementState state, CommandContext context) => state.Rescue > 0
        ? state.Rescue
        : state.Rescue = GoalChanges.Record(state, 0, "give each key one owner with a majority", Reason, context.Time);
}
