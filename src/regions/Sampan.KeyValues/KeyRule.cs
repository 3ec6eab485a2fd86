using Sampan.Placement.Rules;

namespace Sampan;

/// <summary>
/// Which keys of a prefix stay in one region, and where their copies are, as <c>sampan rule set</c> defines it. If
/// prefixes contain each other, the longest one decides. A rule inherits each property that you do not set from the
/// rule with the next shorter prefix.
/// </summary>
/// <param name="Prefix">The beginning of the keys; empty for all keys.</param>
public sealed record KeyRule(Bytes Prefix)
{
    private RuleValues _inherited = RuleValues.Voters | RuleValues.VoterZones | RuleValues.LeaderZone
        | RuleValues.Learners | RuleValues.LearnerZone | RuleValues.KeepTogether;

    /// <inheritdoc cref="PlacementRule.KeepTogether"/>
    public int KeepTogether { get; init => field = State(RuleValues.KeepTogether, value); }

    /// <summary>The number of copies that vote: 1, 3, 5 or 7.</summary>
    public int Voters { get; init => field = State(RuleValues.Voters, value); } = PlacementRule.Default.Voters;

    /// <summary>The number of further copies, which do not vote.</summary>
    public int Learners { get; init => field = State(RuleValues.Learners, value); }

    /// <inheritdoc cref="PlacementRule.VoterZones"/>
    public IReadOnlyList<string> VoterZones { get; init => field = State(RuleValues.VoterZones, value); } = [];

    /// <inheritdoc cref="PlacementRule.LearnerZone"/>
    public string LearnerZone { get; init => field = State(RuleValues.LearnerZone, value); } = string.Empty;

    /// <inheritdoc cref="PlacementRule.LeaderZone"/>
    public string LeaderZone { get; init => field = State(RuleValues.LeaderZone, value); } = string.Empty;

    /// <summary>Returns the stored form. Throws an <see cref="ArgumentException"/> for a wrong value.</summary>
    internal PlacementRule ToStored(string parameter)
    {
        var rule = new PlacementRule
        {
            Prefix = Prefix.ToArray(),
            KeepTogether = KeepTogether,
            Voters = Voters,
            Learners = Learners,
            VoterZones = [.. VoterZones],
            LearnerZone = LearnerZone,
            LeaderZone = LeaderZone,
            Inherited = _inherited,
        };
        return rule.FindProblem() is { } problem
            ? throw new ArgumentException($"In the rule of \"{Prefix}\", {problem}.", parameter)
            : rule;
    }

    private T State<T>(RuleValues name, T value)
    {
        _inherited &= ~name;
        return value;
    }
}
