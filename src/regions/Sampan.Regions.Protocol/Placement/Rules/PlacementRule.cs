using System.Text.Json.Serialization;
using Sampan.Placement.State;

namespace Sampan.Placement.Rules;

/// <summary>
/// How many members the regions of a prefix have, and where. If prefixes contain each other, the longest one decides.
/// </summary>
internal sealed class PlacementRule
{
    /// <summary>The most voters of a region.</summary>
    public const int VotersMax = 7;

    /// <summary>The most learners of a region.</summary>
    public const int LearnersMax = 8;

    /// <summary>The largest <see cref="KeepTogether"/>.</summary>
    public const int KeepTogetherMax = 16;

    /// <summary>The longest <see cref="Prefix"/>: as long as a key.</summary>
    public const int PrefixBytesMax = 4096;

    /// <summary>The rule of keys for which no other one was set.</summary>
    public static PlacementRule Default { get; } = new() { Prefix = [] };

    /// <summary>The keys that begin with these bytes; empty for all keys.</summary>
    public required byte[] Prefix { get; init; }

    /// <summary>The number of voters.</summary>
    public int Voters { get; init; } = 3;

    /// <summary>The number of learners.</summary>
    public int Learners { get; init; }

    /// <summary>The zones that may have voters; empty for all.</summary>
    public string[] VoterZones { get; init; } = [];

    /// <summary>The zone of the learners; empty for any.</summary>
    public string LearnerZone { get; init; } = string.Empty;

    /// <summary>The zone of the leader; empty for any.</summary>
    public string LeaderZone { get; init; } = string.Empty;

    /// <summary>
    /// Keys with the same first parts, each of which ends with <c>/</c>, stay in one region: with 2, all that begin
    /// with <c>account/1/</c>. 0 means that any keys can be separated.
    /// </summary>
    public int KeepTogether { get; init; }

    /// <summary>The values that follow the enclosing rule. A stored rule contains copies of them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RuleValues Inherited { get; init; }

    /// <summary>
    /// Why the rule cannot be set, with the name of the member, its value and what is allowed; null if it can.
    /// </summary>
    public string? FindProblem() =>
        Prefix.Length > PrefixBytesMax
            ? $"the prefix has {Prefix.Length} bytes; it can have up to {PrefixBytesMax}"
        : Voters is < 1 or > VotersMax || Voters % 2 == 0
            ? $"voters is {Voters}; it must be 1, 3, 5 or {VotersMax}, because an even number survives no more failures"
        : Learners is < 0 or > LearnersMax
            ? $"learners is {Learners}; it must be 0 to {LearnersMax}"
        : KeepTogether is < 0 or > KeepTogetherMax
            ? $"keep-together is {KeepTogether}; it must be 0 to {KeepTogetherMax}"
        : LearnerZone.Length > 0 && Learners == 0
            ? $"learner-zone is {LearnerZone}, but learners is 0; it must be at least 1"
        : LeaderZone.Length > 0 && VoterZones.Length > 0 && !VoterZones.Contains(LeaderZone, StringComparer.Ordinal)
            ? $"leader-zone is {LeaderZone}; it must be one of the voter-zones {string.Join(", ", VoterZones)}"
        : null;

    /// <summary>Whether a store in this zone may vote.</summary>
    public bool AllowsVoterIn(string zone) =>
        VoterZones.Length == 0 || VoterZones.Contains(zone, StringComparer.Ordinal);

    /// <summary>Whether a store in this zone may have a learner.</summary>
    public bool AllowsLearnerIn(string zone) => IsAnyOr(LearnerZone, zone);

    /// <summary>Whether a store in this zone may lead.</summary>
    public bool AllowsLeaderIn(string zone) => IsAnyOr(LeaderZone, zone);

    /// <summary>Whether a learner of the cluster gets these keys: they may be in its zone, and it stays.</summary>
    internal bool IsCopiedTo(KnownStore learner) => learner.IsAvailable && AllowsCopyIn(learner.Report.Zone);

    /// <summary>Whether a store in this zone may have a voter or a learner.</summary>
    internal bool AllowsCopyIn(string zone) => AllowsVoterIn(zone) || (Learners > 0 && AllowsLearnerIn(zone));

    /// <summary>Returns the rule with the values that it inherits from these rules. Stated values prevail.</summary>
    internal PlacementRule InheritFrom(IReadOnlyCollection<PlacementRule> rules)
    {
        if (Inherited == RuleValues.None || Prefix.Length == 0)
        {
            return this;
        }

        var outer = RuleTable.FindLongest(rules, Prefix.AsSpan(..^1));
        var (voting, leaderZone) = (SourceOf(RuleValues.VoterZones), SourceOf(RuleValues.LeaderZone).LeaderZone);
        var isConflict = leaderZone.Length > 0 && !voting.AllowsVoterIn(leaderZone);
        var learners = SourceOf(RuleValues.Learners).Learners;
        return new PlacementRule
        {
            Prefix = Prefix,
            Voters = SourceOf(RuleValues.Voters).Voters,
            VoterZones = isConflict && voting == outer ? [.. outer.VoterZones, leaderZone] : [.. voting.VoterZones],
            LeaderZone = isConflict && voting == this ? string.Empty : leaderZone,
            Learners = learners,
            LearnerZone = learners > 0 ? SourceOf(RuleValues.LearnerZone).LearnerZone : string.Empty,
            KeepTogether = SourceOf(RuleValues.KeepTogether).KeepTogether,
            Inherited = Inherited,
        };

        PlacementRule SourceOf(RuleValues value) => Inherited.HasFlag(value) ? outer : this;
    }

    /// <summary>Returns a rule that states all these values, and inherits none.</summary>
    internal PlacementRule WithoutInheritance() => new()
    {
        Prefix = Prefix,
        Voters = Voters,
        VoterZones = VoterZones,
        LeaderZone = LeaderZone,
        Learners = Learners,
        LearnerZone = LearnerZone,
        KeepTogether = KeepTogether,
    };

    private static bool IsAnyOr(string required, string zone) =>
        required.Length == 0 || string.Equals(required, zone, StringComparison.Ordinal);
}
