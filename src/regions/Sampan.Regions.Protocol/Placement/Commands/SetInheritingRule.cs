using Sampan.Placement.Rules;

namespace Sampan.Placement.Commands;

/// <summary>Like <see cref="SetRule"/>, for a rule with <see cref="PlacementRule.Inherited"/> values.</summary>
/// <param name="Rule">The rule.</param>
internal sealed record SetInheritingRule(PlacementRule Rule) : ICommand<PlacementState, bool>
{
    /// <inheritdoc/>
    public bool Apply(PlacementState state, CommandContext context) => new SetRule(Rule).Store(state);
}
