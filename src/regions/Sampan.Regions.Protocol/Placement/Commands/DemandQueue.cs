namespace Sampan.Placement.Commands;

/// <summary>
/// Makes the placement leader add queue regions, now and for each later store. From then on, the state has format 2.
/// The result is whether this is new.
/// </summary>
internal sealed record DemandQueue : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        var isNew = !state.HasQueue;
        state.UseQueue();
        return isNew;
    }
}
