namespace Sampan.Placement.Commands;

/// <summary>Replaces the warnings. The result is their number.</summary>
/// <param name="Warnings">What only administrators can improve, as sentences.</param>
public sealed record SetWarnings(string[] Warnings) : ICommand<PlacementState, int>
{
    /// <inheritdoc/>
    public int Apply(PlacementState state, CommandContext context) => (state.Warnings = Warnings).Length;
}
