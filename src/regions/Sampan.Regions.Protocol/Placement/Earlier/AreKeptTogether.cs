using Sampan.Placement.Rules;

namespace Sampan.Placement.Earlier;

/// <summary>
/// Whether a rule keeps two keys in one region, and so all keys between them. Clients of version 0.4 ask this.
/// </summary>
internal sealed class AreKeptTogether : IQuery<PlacementState, bool>
{
    /// <summary>A key.</summary>
    public required byte[] First { get; init; }

    /// <summary>Another key.</summary>
    public required byte[] Last { get; init; }

    /// <inheritdoc/>
    public bool Read(PlacementState state)
    {
        var rule = RuleTable.FindLongest(state.Rules, First);
        return rule == RuleTable.FindLongest(state.Rules, Last)
            && KeyGroups.StartOf(First, rule.KeepTogether).SequenceEqual(KeyGroups.StartOf(Last, rule.KeepTogether));
    }
}
