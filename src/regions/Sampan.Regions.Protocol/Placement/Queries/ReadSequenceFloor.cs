namespace Sampan.Placement.Queries;

/// <summary>Reads <see cref="PlacementState.SequenceFloor"/>, which a running rescue has already outdated.</summary>
internal sealed record ReadSequenceFloor : IQuery<PlacementState, ulong?>
{
    /// <inheritdoc/>
    public ulong? Read(PlacementState state) => state.Rescue > 0 ? null : state.SequenceFloor;
}
