using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>Describes regions for people, in the CLI and in the console.</summary>
/// <param name="stores">All members, also removed ones.</param>
internal sealed class RegionText(IReadOnlyList<KnownStore> stores)
{
    /// <summary>Returns the regions in the order of their keys, then those without keys, then queue regions.</summary>
    public static IEnumerable<KnownRegion> Sort(IEnumerable<KnownRegion> regions) => regions
        .OrderBy(region => region.Report?.Keys is null)
        .ThenBy(region => region.Report?.Keys?.Start ?? [], Comparer<byte[]>.Create(
            static (one, other) => one.AsSpan().SequenceCompareTo(other)));

    /// <summary>Describes what a region contains.</summary>
    public static string KeysOf(KnownRegion region) =>
        RegionNumber.IsQueue(region.Region) ? "(messages)" : region.Report?.Keys?.ToString() ?? "(none)";

    /// <summary>Returns the name of a member; its ID if it is not known.</summary>
    public string NameOf(ulong member) => stores.FirstOrDefault(known => known.Report.Store == member) switch
    {
        null => $"{member:x}",
        { IsRemoved: true } store => $"{store.Name} (removed)",
        { IsDown: true } store => $"{store.Name} (no answer)",
        var store => store.Name,
    };

    /// <summary>Returns the names of members.</summary>
    public string NamesOf(IEnumerable<ulong> members) =>
        string.Join(' ', members.Select(NameOf).Order(StringComparer.Ordinal));

    /// <summary>Describes the change of a region that is in progress; empty if there is none.</summary>
    public string DescribeChange(KnownRegion region) => region switch
    {
        { Report: null } => $"{NameOf(region.Creator)} creates it",
        { Goal: null, Report.MoveTarget: > 0 and var target } => $"moving keys to {target}",
        { Goal: null } => string.Empty,
        { Goal: { Kind: GoalKind.Members } goal } =>
            $"moving to {NamesOf([.. goal.Voters ?? [], .. goal.Learners ?? []])}",
        { Goal: { Kind: GoalKind.Leader } goal } => $"{NameOf(goal.Leader)} will lead",
        { Goal: { Kind: GoalKind.Merge } goal } => $"merging into {goal.Target}",
        { Goal: var goal } => $"splitting into {goal.Target}",
    };
}
