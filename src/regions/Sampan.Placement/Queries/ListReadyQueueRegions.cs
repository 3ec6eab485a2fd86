namespace Sampan.Placement.Queries;

/// <summary>Lists the group IDs of the queue regions that may get partitions.</summary>
internal sealed record ListReadyQueueRegions : IQuery<PlacementState, ulong[]>
{
    /// <inheritdoc/>
    public ulong[] Read(PlacementState state) =>
        [.. QueueRegions.FindReady(state).Select(region => RegionNumber.ToGroup(region).Value)];
}
