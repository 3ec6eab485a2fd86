using Sampan.Placement.Rules;

namespace Sampan.Cli.Regions;

/// <summary>Combines an existing placement rule with the options of <c>sampan rule set</c>.</summary>
internal static class RuleChange
{
    /// <summary>Returns a rule that differs from <paramref name="before"/> only in the stated values.</summary>
    /// <param name="before">The existing rule.</param>
    /// <param name="stated">The options. It inherits those that were omitted.</param>
    public static PlacementRule Apply(PlacementRule before, PlacementRule stated)
    {
        // The copies of inherited values are not kept, because they could conflict with the stated ones.
        var kept = stated.Inherited & ~before.Inherited;
        var learners = SourceOf(RuleValues.Learners).Learners;

        // A rule without learners cannot have a zone for them.
        var learnerZone = learners > 0 ? SourceOf(RuleValues.LearnerZone).LearnerZone : stated.LearnerZone;
        return new PlacementRule
        {
            Prefix = before.Prefix,
            Voters = SourceOf(RuleValues.Voters).Voters,
            VoterZones = SourceOf(RuleValues.VoterZones).VoterZones,
            LeaderZone = SourceOf(RuleValues.LeaderZone).LeaderZone,
            Learners = learners,
            LearnerZone = learnerZone,
            KeepTogether = SourceOf(RuleValues.KeepTogether).KeepTogether,
            Inherited = stated.Inherited & before.Inherited,
        };

        PlacementRule SourceOf(RuleValues value) => kept.HasFlag(value) ? before : stated;
    }
}
