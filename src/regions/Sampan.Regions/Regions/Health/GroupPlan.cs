using Sampan.Placement;
using Sampan.Placement.Rules;

namespace Sampan.Regions.Health;

/// <summary>What a group is for, and which voters it should have. Its replicas do not know that.</summary>
/// <param name="Name">The group, in a sentence.</param>
/// <param name="Part">The part that fails without the group.</param>
internal sealed record GroupPlan(string Name, string Part)
{
    /// <summary>The number of voters, if the cluster has enough members.</summary>
    public int Voters { get; init; } = int.MaxValue;

    /// <summary>Whether a member may get a voter.</summary>
    public Func<ulong, bool> Allows { get; init; } = _ => true;

    /// <summary>Whether a member that is a learner gets a copy.</summary>
    public Func<ulong, bool> IsCopiedTo { get; init; } = _ => true;

    /// <summary>The voters that the placement group has recorded. They count if no replica answers.</summary>
    public ulong[] RecordedVoters { get; init; } = [];

    /// <summary>The estimated size of one copy; 0 if it is unknown.</summary>
    public long Bytes { get; init; }

    /// <summary>Whether the group is a region, so that a rule decides on its voters.</summary>
    public bool IsRegion => Voters != int.MaxValue;

    /// <summary>Whether the group is a region of the key-value store.</summary>
    public bool IsOfKeys { get; init; }

    /// <summary>Whether the group is a region that has no keys, so that no client needs it.</summary>
    public bool IsUnused { get; init; }

    /// <summary>Returns the plan of a region.</summary>
    public static GroupPlan OfRegion(ulong number, PlacementState state, RuleTable rules)
    {
        var known = state.Regions.GetValueOrDefault(number);
        var rule = known?.Report is { } report ? rules.Find(report) : rules.Find([]);
        var part = RegionNumber.IsQueue(number) ? "message queue" : "key-value store";
        return new GroupPlan($"region {RegionNumber.NameOf(number)}", part)
        {
            Voters = rule.Voters,
            IsOfKeys = !RegionNumber.IsQueue(number),
            Allows = member => state.Stores.GetValueOrDefault(member) is not { } store
                || (store.IsAvailable && rule.AllowsVoterIn(store.Report.Zone)),
            IsCopiedTo = member => state.Stores.GetValueOrDefault(member) is not { } store || rule.IsCopiedTo(store),
            RecordedVoters = known?.Report?.Voters ?? [],
            Bytes = known?.Report?.Bytes ?? 0,
            IsUnused = known is { Creator: not 0 } or { Report.HasContents: false }
                || state.LostRegions.Contains(number),
        };
    }
}
