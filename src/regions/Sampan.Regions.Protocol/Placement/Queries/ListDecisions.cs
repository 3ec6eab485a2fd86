using Sampan.Placement.State;

namespace Sampan.Placement.Queries;

/// <summary>Lists the latest decisions, the newest first.</summary>
/// <param name="Region">The region; 0 for all.</param>
/// <param name="Count">The number of decisions.</param>
internal sealed record ListDecisions(ulong Region = 0, int Count = 100) : IQuery<PlacementState, Decision[]>
{
    /// <inheritdoc/>
    public Decision[] Read(PlacementState state) =>
    [
        .. Enumerable.Reverse(state.Decisions)
            .Where(decision => Region == 0 || decision.Region == Region)
            .Take(Count),
    ];
}
