namespace Sampan.Placement.Commands;

/// <summary>Ends a rescue. The result is whether it succeeded.</summary>
/// <param name="Lost">The regions without a majority, whose keys have other owners now.</param>
/// <param name="Generation">The recovery generation of the cluster.</param>
/// <param name="RoutingVersion">A version above all that clients can know from before a recovery.</param>
/// <param name="Failure">Why nothing was done; null if it succeeded.</param>
internal sealed record EndRescue(ulong[] Lost, ulong Generation, ulong RoutingVersion, string? Failure = null)
    : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        GoalChanges.Close(state, state.Rescue, Failure, context.Time);
        state.Rescue = 0;
        if (Failure is not null || Lost.Length > 0 || Generation != state.RecoveryGeneration)
        {
            // Keys may have lost writes.
            state.SequenceFloor = null;
        }

        if (Failure is not null)
        {
            return false;
        }

        var isRecovery = Generation != state.RecoveryGeneration;
        state.RecoveryGeneration = Generation;
        state.RoutingVersion = Math.Max(state.RoutingVersion, RoutingVersion);
        state.LostRegions.UnionWith(Lost.Where(region => !RegionNumber.IsQueue(region))); // Those keep their number.
        foreach (var region in state.Regions.Values.ToArray())
        {
            var isLost = state.LostRegions.Contains(region.Region);
            if (isRecovery || isLost || state.LostRegions.Contains(region.Goal?.Target ?? 0))
            {
                GoalChanges.End(state, region, "a majority was lost", context.Time);
            }

            // Repairs must not wait because of what failed before.
            (region.FailureTime, region.Failures, region.RoutingVersion) = (null, 0, ++state.RoutingVersion);
            if (isLost)
            {
                state.Regions.Remove(region.Region);
            }
        }

        state.LastRegion = Math.Max(state.LastRegion, state.LostRegions.Max);
        return true;
    }
}
