namespace Sampan.Placement.Queries;

/// <summary>Lists what only administrators can improve, as sentences.</summary>
internal sealed record ListWarnings : IQuery<PlacementState, string[]>
{
    /// <inheritdoc/>
    public string[] Read(PlacementState state) => state.Warnings;
}
