namespace Sampan.Placement.Queries;

/// <summary>Lists the group IDs of the queue regions that may get partitions.</summary>
/// <param name="Learners">The learners of the cluster, which the state does not know.</param>
internal sealed record ListReadyQueueRegions(ulong[] Learners) : IQuery<PlacementState, ulong[]>
{
    /// <inheritdoc/>
    public ulong[] Read(PlacementState state) =>
        [.. QueueRegions.FindReady(state, Learners).Select(region => RegionNumber.ToGroup(region).Value)];
}
