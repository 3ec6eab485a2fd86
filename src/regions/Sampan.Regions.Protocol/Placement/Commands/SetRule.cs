using Sampan.Placement.Rules;

namespace Sampan.Placement.Commands;

/// <summary>
/// Sets the rule of a prefix, in place of the one before. Refused with a reason if it makes no sense.
/// </summary>
/// <param name="Rule">The rule.</param>
internal sealed record SetRule(PlacementRule Rule) : ICommand<PlacementState, bool>
{
    /// <summary>Returns the command that sets a rule: this one, unless the rule inherits values.</summary>
    public static ICommand<PlacementState, bool> CommandOf(PlacementRule rule) =>
        rule.Inherited != RuleValues.None && rule.Prefix.Length > 0
            ? new SetInheritingRule(rule)
            : new SetRule(rule.WithoutInheritance());

    /// <summary>Sets the rule without inheritance. The result is whether the prefix had none.</summary>
    public bool Apply(PlacementState state, CommandContext context) =>
        new SetRule(Rule.WithoutInheritance()).Store(state);

    /// <summary>The same, but the rule may inherit.</summary>
    internal bool Store(PlacementState state)
    {
        if ((Rule.FindProblem() ?? FindUnknownZone(state) ?? FindDividedGroup(state)) is { } problem)
        {
            throw new CommandException(problem);
        }

        var index = state.Rules.FindIndex(other => other.Prefix.AsSpan().SequenceCompareTo(Rule.Prefix) >= 0);
        if (index >= 0 && state.Rules[index].Prefix.AsSpan().SequenceEqual(Rule.Prefix))
        {
            state.Rules[index] = Rule;
            state.UpdateInheritedValues();
            return false;
        }

        if (state.Rules.Count == PlacementState.RulesMax)
        {
            throw new CommandException($"there are already {PlacementState.RulesMax} rules");
        }

        state.Rules.Insert(index < 0 ? state.Rules.Count : index, Rule);
        state.UpdateInheritedValues();
        return true;
    }

    private string? FindUnknownZone(PlacementState state)
    {
        var known = state.Stores.Values.Where(store => !store.IsRemoved).Select(store => store.Report.Zone)
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .ToArray();
        foreach (var (name, zone) in Rule.VoterZones.Select(zone => ("voter-zones", zone))
            .Append(("learner-zone", Rule.LearnerZone))
            .Append(("leader-zone", Rule.LeaderZone)))
        {
            if (zone.Length > 0 && !known.Contains(zone, StringComparer.Ordinal))
            {
                var zones = string.Join(", ", known.Where(one => one.Length > 0));
                return $"{name} has {zone}, but no store is there; "
                    + (zones.Length > 0 ? $"the zones are {zones}" : "the stores have no zones");
            }
        }

        return null;
    }

    // A rule begins at a boundary of regions, so it may not begin within keys that stay together.
    private string? FindDividedGroup(PlacementState state)
    {
        foreach (var other in state.Rules)
        {
            var (outer, inner) = other.Prefix.Length < Rule.Prefix.Length ? (other, Rule) : (Rule, other);
            if (outer.Prefix.Length < inner.Prefix.Length && inner.Prefix.AsSpan().StartsWith(outer.Prefix)
                && !KeyGroups.MayBeginWith(inner.Prefix, outer.KeepTogether))
            {
                return $"keep-together is {outer.KeepTogether} for {KeyText.Of(outer.Prefix)}, "
                    + $"so {KeyText.Of(inner.Prefix)} cannot have a rule of its own";
            }
        }

        return null;
    }
}
