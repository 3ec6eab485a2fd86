namespace Sampan.Placement.Commands;

/// <summary>Removes the rule of a prefix. The result is whether there was one.</summary>
internal sealed class RemoveRule : ICommand<PlacementState, bool>
{
    /// <summary>The prefix of the rule.</summary>
    public required byte[] Prefix { get; init; }

    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context)
    {
        var removed = state.Rules.RemoveAll(rule => rule.Prefix.AsSpan().SequenceEqual(Prefix));
        state.UpdateInheritedValues();
        return removed > 0;
    }
}
