namespace Sampan.Placement.Queries;

/// <summary>Lists the group IDs of the queue regions that may get partitions.</summary>
/// <param name="Learners">The learners of the cluster, which the state does not know.</param>
internal sealed record ListReadyQueueRegions(ulong[]? Learners = null) : IQuery<PlacementState, ulong[]>
{
    /// <inheritdoc/>
    public ulong[] Read(PlacementState state) =>
    [
        .. QueueRegions.FindReady(state, Learners ?? InferLearners(state))
            .Select(region => RegionNumber.ToGroup(region).Value),
    ];

    // The CLI of an earlier release names none. A future voter is a learner only during a goal, or after its failure.
    private static ulong[] InferLearners(PlacementState state) =>
    [
        .. state.Stores.Keys.Where(store => QueueRegions.Of(state).All(
            region => region is { Goal: null, FailureTime: null } && region.Report?.Learners.Contains(store) == true)),
    ];
}
