using Sampan.Placement.State;

namespace Sampan.Placement.Queries;

/// <summary>Lists regions, by number.</summary>
/// <param name="After">The last region of the page before; 0 for the first page.</param>
/// <param name="Count">The number of regions in a page.</param>
internal sealed record ListRegions(ulong After = 0, int Count = 1000) : IQuery<PlacementState, KnownRegion[]>
{
    /// <inheritdoc/>
    public KnownRegion[] Read(PlacementState state) =>
        [.. state.Regions.Values.SkipWhile(region => region.Region <= After).Take(Count)];
}
