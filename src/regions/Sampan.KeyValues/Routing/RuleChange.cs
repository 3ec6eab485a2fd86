using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;

namespace Sampan.Routing;

/// <summary>The result of setting a rule.</summary>
/// <param name="IsNew">Whether the prefix had no rule.</param>
/// <param name="Obstacle">Why the rule has only copies of the values that it should inherit; otherwise null.</param>
internal sealed record RuleChange(bool IsNew, string? Obstacle)
{
    /// <summary>Sets a rule. During an upgrade, it gets the present values of its enclosing rule.</summary>
    public static async Task<RuleChange> MakeAsync(
        PlacementRule rule,
        Func<ICommand<PlacementState, bool>, ValueTask<bool>> proposeAsync,
        Func<ValueTask<PlacementRule[]>> readRulesAsync)
    {
        string? obstacle = null;
        if (rule.Inherited != RuleValues.None && rule.Prefix.Length > 0)
        {
            try
            {
                return new(await proposeAsync(new SetInheritingRule(rule)).ConfigureAwait(false), Obstacle: null);
            }
            catch (RaftException refusal) when (refusal.Code == RaftErrorCode.UnknownCommand)
            {
                (rule, obstacle) = (rule.InheritFrom(await readRulesAsync().ConfigureAwait(false)), refusal.Message);
            }
        }

        return new(await proposeAsync(new SetRule(rule.WithoutInheritance())).ConfigureAwait(false), obstacle);
    }
}
