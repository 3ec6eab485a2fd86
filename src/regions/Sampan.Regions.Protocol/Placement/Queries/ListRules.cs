using Sampan.Placement.Rules;

namespace Sampan.Placement.Queries;

/// <summary>Lists the rules, by prefix. All other keys have <see cref="PlacementRule.Default"/>.</summary>
internal sealed record ListRules : IQuery<PlacementState, PlacementRule[]>
{
    /// <inheritdoc/>
    public PlacementRule[] Read(PlacementState state) => [.. state.Rules];
}
