using Sampan.Placement.State;

namespace Sampan.Placement.Commands;

/// <summary>Adds queue regions, each with the goal of its members. The result is their number.</summary>
/// <param name="Last">The <see cref="PlacementState.LastQueueRegion"/> for which the command was prepared.</param>
/// <param name="Regions">The new regions.</param>
/// <param name="Reason">Why, in plain English.</param>
internal sealed record AddQueueRegions(ulong Last, AddQueueRegions.Planned[] Regions, string Reason)
    : ICommand<PlacementState, int>
{
    /// <inheritdoc/>
    public int Apply(PlacementState state, CommandContext context)
    {
        if (Last != state.LastQueueRegion)
        {
            throw new CommandException($"there are already {state.LastQueueRegion} queue regions");
        }

        foreach (var store in Regions.Select(planned => planned.Creator))
        {
            if (state.Stores.GetValueOrDefault(store) is not { IsRemoved: false })
            {
                throw new CommandException($"there is no store {state.NameOf(store)}");
            }
        }

        state.UseQueue();
        foreach (var (creator, members) in Regions)
        {
            var region = Decide.AddRegion(state, RegionNumber.OfQueue(++state.LastQueueRegion), creator);
            GoalChanges.Set(state, region, members, 0, Reason, context.Time);
        }

        return Regions.Length;
    }

    /// <summary>A new region.</summary>
    /// <param name="Creator">The store that creates it, and is its first leader.</param>
    /// <param name="Members">The members that it gets afterwards.</param>
    internal sealed record Planned(ulong Creator, Goal Members);
}
