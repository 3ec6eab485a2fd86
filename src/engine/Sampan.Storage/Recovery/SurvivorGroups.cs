using Sampan.Model;

namespace Sampan.Storage.Recovery;

/// <summary>The survivors of a recovery, and what it must know about their groups.</summary>
/// <param name="All">The descriptions of all survivors, including the store that runs the recovery.</param>
/// <param name="IsOnAll">Whether each survivor needs a replica of a group, because it lists the members.</param>
/// <param name="IsRescued">Whether the running cluster can continue a group from a replica that is not usable.</param>
internal sealed record SurvivorGroups(
    IReadOnlyList<Survivor> All, Predicate<GroupId> IsOnAll, Predicate<GroupId> IsRescued);
