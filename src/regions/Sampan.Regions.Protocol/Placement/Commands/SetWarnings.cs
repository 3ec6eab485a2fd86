namespace Sampan.Placement.Commands;

/// <summary>Replaces the warnings. The result is their number.</summary>
/// <param name="Warnings">What only administrators can improve, as sentences.</param>
internal sealed record SetWarnings(string[] Warnings) : ICommand<PlacementState, int>
{
    /// <summary>The stores that do not answer.</summary>
    public ulong[] Down { get; init; } = [];

    /// <inheritdoc/>
    public int Apply(PlacementState state, CommandContext context)
    {
        foreach (var (id, store) in state.Stores)
        {
            store.IsDown = Down?.Contains(id) == true; // JSON without the property leaves it null.
        }

        return (state.Warnings = Warnings).Length;
    }
}
