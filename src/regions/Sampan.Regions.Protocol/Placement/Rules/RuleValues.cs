namespace Sampan.Placement.Rules;

/// <summary>The values of a <see cref="PlacementRule"/> that it can inherit. The numbers are stored.</summary>
[Flags]
internal enum RuleValues
{
    /// <summary>No value.</summary>
    None = 0,

    /// <summary>See <see cref="PlacementRule.Voters"/>.</summary>
    Voters = 1,

    /// <summary>See <see cref="PlacementRule.VoterZones"/>.</summary>
    VoterZones = 2,

    /// <summary>See <see cref="PlacementRule.LeaderZone"/>.</summary>
    LeaderZone = 4,

    /// <summary>See <see cref="PlacementRule.Learners"/>.</summary>
    Learners = 8,

    /// <summary>See <see cref="PlacementRule.LearnerZone"/>.</summary>
    LearnerZone = 16,

    /// <summary>See <see cref="PlacementRule.KeepTogether"/>.</summary>
    KeepTogether = 32,
}
