namespace Sampan.Placement.Commands;

/// <summary>Adds a step of a rescue to the history. The result is the number of the region.</summary>
/// <param name="Region">The region that changes; 0 for a new one.</param>
/// <param name="Creator">The store that creates the new region.</param>
/// <param name="Text">What happens.</param>
/// <param name="Reason">Why, and what may be lost.</param>
internal sealed record RecordRescue(ulong Region, ulong Creator, string Text, string Reason)
    : ICommand<PlacementState, ulong>
{
    /// <inheritdoc/>
    public ulong Apply(PlacementState state, CommandContext context)
    {
        var region = Region > 0 ? Region
            : state.Stores.ContainsKey(Creator) ? Decide.AddRegion(state, Creator)
            : throw new CommandException($"there is no store {state.NameOf(Creator)}");
        GoalChanges.Close(state, GoalChanges.Record(state, region, Text, Reason, context.Time), null, context.Time);
        return region;
    }
}
