namespace Sampan.Placement.Commands;

/// <summary>
/// Lets one store continue a queue region that has lost its majority. Its report as the leader ends this. The result is
/// the number of the decision.
/// </summary>
/// <param name="Region">The region.</param>
/// <param name="Store">The store with the newest replica, or any store if no replica is left.</param>
/// <param name="Reason">Why this store, and what may be lost.</param>
internal sealed record RescueQueueRegion(ulong Region, ulong Store, string Reason) : ICommand<PlacementState, ulong>
{
    /// <inheritdoc/>
    public ulong Apply(PlacementState state, CommandContext context)
    {
        if (!RegionNumber.IsQueue(Region) || state.Rescue == 0)
        {
            throw new CommandException($"region {RegionNumber.NameOf(Region)} is not part of a rescue of the queue");
        }

        var region = QueueRegions.Ensure(state, Region);
        GoalChanges.End(state, region, "a majority was lost", context.Time);
        (region.Rescuer, region.Creator, region.CreatorIncarnation) = (Store, 0, null);
        var text = $"continue it on {state.NameOf(Store)} alone";
        var number = GoalChanges.Record(state, Region, text, Reason, context.Time);
        GoalChanges.Close(state, number, failure: null, context.Time);
        return number;
    }
}
