namespace Sampan.Placement.Commands;

/// <summary>
/// Precedes the command that raises the revision of a region, which sequences must not take for a restore. Regions do
/// not check whether their members know a command, but the placement group does, and all stores are its members.
/// </summary>
internal sealed record BeginImport : ICommand<PlacementState, bool>
{
    /// <summary>The highest revision of the store so far; null if the import counts as a restore.</summary>
    public ulong? Revision { get; init; }

    /// <summary>Returns true.</summary>
    public bool Apply(PlacementState state, CommandContext context)
    {
        state.SequenceFloor ??= Revision;
        return true;
    }
}
