namespace Sampan.Placement.Queries;

/// <summary>Reads until when only repairs are decided; null if there is no pause.</summary>
internal sealed record ReadPause : IQuery<PlacementState, DateTimeOffset?>
{
    /// <inheritdoc/>
    public DateTimeOffset? Read(PlacementState state) => state.PausedUntil;
}
