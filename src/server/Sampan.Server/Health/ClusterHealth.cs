using Sampan.Etcd.Machine;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Queue.Hosting;
using Sampan.Regions.Health;

namespace Sampan.Server.Health;

/// <summary>
/// Judges all groups, and answers whether a member may stop or leave. It is a pure function of the members' reports,
/// and does not change. A member without a report counts as stopped.
/// </summary>
internal sealed class ClusterHealth
{
    private readonly Dictionary<GroupId, GroupHealth> _groups = [];

    /// <summary>
    /// Compares two rounds of reports, which can be the same. Under load, every follower lacks the newest entries, so
    /// it only needs those that were committed in the first round.
    /// </summary>
    public ClusterHealth(
        IReadOnlyDictionary<ulong, MemberReport> first,
        IReadOnlyDictionary<ulong, MemberReport> last,
        PlacementState placement)
    {
        (Reports, Placement) = (last, placement);
        var (before, now, rules) = (ByGroup(first), ByGroup(last), new RuleTable(placement.Rules));
        foreach (var id in now.Select(one => one.Key).Union(placement.Regions.Keys.Select(RegionNumber.ToGroup)))
        {
            _groups[id] = GroupHealth.Judge(PlanOf(id, rules), [.. before[id]], [.. now[id]]);
        }

        Groups = [.. _groups.OrderBy(one => one.Key).Select(one => one.Value).Where(one => one.Voters.Length > 0)];
        Voters = _groups.GetValueOrDefault(EtcdGroup.Id)?.Voters ?? [];
        Leaving = [.. last.Values.SelectMany(report => report.Leaving).Distinct()];
    }

    /// <summary>The reports of the members that have answered.</summary>
    public IReadOnlyDictionary<ulong, MemberReport> Reports { get; }

    /// <summary>This member's copy of the placement state.</summary>
    public PlacementState Placement { get; }

    /// <summary>All groups, by ID.</summary>
    public IReadOnlyList<GroupHealth> Groups { get; }

    /// <summary>The voting members of the cluster.</summary>
    public ulong[] Voters { get; }

    /// <summary>The members that are being removed.</summary>
    public ulong[] Leaving { get; }

    /// <summary>All members of the cluster, including learners.</summary>
    public required IReadOnlyCollection<ulong> Members { get; init; }

    /// <summary>Whether a majority of the cluster has answered. Otherwise all reports may be outdated.</summary>
    public bool HasMajority => 2 * Voters.Count(Reports.ContainsKey) > Voters.Length;

    /// <summary>Whether a further round of reports could show that a group is well.</summary>
    public bool IsUnsettled =>
        Groups.Any(group => group.Behind.Any() || (!group.Commits && group.IsMajority(group.Running)))
        || Learners.Any(learner => FindMissingOn(learner).Any(group => group.Running.Contains(learner)));

    /// <summary>The members without a vote that have reported their replicas.</summary>
    public IEnumerable<ulong> Learners => Members.Except(Voters).Where(Reports.ContainsKey);

    /// <summary>Returns the groups of which a learner lacks writes, including those that rules keep from it.</summary>
    public GroupHealth[] FindMissingOn(ulong learner) =>
        [.. Groups.Where(group => !group.Plan.IsUnused && !group.UpToDate.Contains(learner))];

    /// <summary>Returns the groups that have no majority of up-to-date voters without a member.</summary>
    public GroupHealth[] FindStopObstacles(ulong member) =>
        [.. Groups.Where(group => group.Needs(member, IsReliable))];

    /// <summary>
    /// Returns the groups that need a running member as a voter. Such a member takes part in its own removal, so a
    /// group can shrink together with the cluster.
    /// </summary>
    public GroupHealth[] FindRemovalObstacles(ulong member)
    {
        var remaining = Members.Count(other => other != member);
        return [.. FindStopObstacles(member).Where(group => !MayShrink(group))];

        bool MayShrink(GroupHealth group) => group.OutgoingVoters.Length == 0
            && (group.Plan.Voters == int.MaxValue || remaining < group.Voters.Length)
            && 2 * group.Voters.Intersect(group.FindOthers(member, IsReliable)).Count() > group.Voters.Length - 1;
    }

    /// <summary>
    /// Returns the member that should restart now, to replace its damaged keys with copies; null if there is none.
    /// Each of its regions must have an intact copy elsewhere, and no group may lose its majority during the restart.
    /// </summary>
    public ulong? FindKeyRepairer()
    {
        var copies = Reports.SelectMany(one => one.Value.Copies.Select(copy => (Member: one.Key, Copy: copy)))
            .ToLookup(one => one.Copy.Group);
        return Reports.Keys
            .Where(member => Has(member, "keys_damaged") && _groups.All(one => Allows(one.Key, one.Value, member)))
            .Min(member => (ulong?)member);

        // A region that has already lost its majority has nothing more to lose.
        bool Allows(GroupId id, GroupHealth group, ulong member) => group.Plan.IsUnused || !group.HasVoter(member)
            || ((!group.Needs(member, IsPresent) || (group.Plan.IsOfKeys && !group.Commits))
                && (!group.Plan.IsOfKeys || group.FindOthers(member, IsPresent).Any(one => IsSource(id, group, one))));

        // A member without its keys cannot lead, and it votes only for a log that is as long as its own.
        bool IsSource(GroupId id, GroupHealth group, ulong member) =>
            copies[id].FirstOrDefault(one => one.Member == member).Copy is { MayBeDamaged: false } own
            && group.HasVoter(member)
            && (group.Commits || (own.LastIndex > 0 && copies[id].All(one => one.Copy.LastIndex <= own.LastIndex)));
    }

    /// <summary>Whether a group has fewer voters on members of the cluster than it should have.</summary>
    public bool LacksCopies(GroupHealth group)
    {
        var wanted = Math.Min(group.Plan.Voters, Math.Max(Voters.Length, group.Voters.Length));

        // Until a change ends, the group survives only as many failures as its former voters do.
        var isGrowing = group.OutgoingVoters.Length > 0 && group.OutgoingVoters.Length < wanted;
        return isGrowing || group.Voters.Count(Members.Contains) < wanted;
    }

    /// <summary>Whether the majority of a region still counts a voter that the cluster has removed.</summary>
    public bool CountsRemovedVoter(GroupHealth group) =>
        group.Plan.IsRegion && !group.Voters.Concat(group.OutgoingVoters).All(Members.Contains);

    /// <summary>
    /// Returns the groups from which a member still has to receive data. A group that cannot commit does not count,
    /// because it would keep all members waiting.
    /// </summary>
    public GroupHealth[] FindUnfinished(ulong member) =>
    [
        .. Groups.Where(group => group.Commits && (group.HasVoter(member)
            ? !group.UpToDate.Contains(member) || group.OutgoingVoters.Length > 0
            : LacksCopies(group) && group.Plan.Allows(member))),
    ];

    private static ILookup<GroupId, (ulong Member, ReplicaReport Report)> ByGroup(
        IReadOnlyDictionary<ulong, MemberReport> reports) => reports
        .SelectMany(member => member.Value.Replicas.Select(report => (member.Key, Report: report)))
        .ToLookup(replica => replica.Report.Group);

    private GroupPlan PlanOf(GroupId group, RuleTable rules) => RegionNumber.Of(group) switch
    {
        > 0 and var number => GroupPlan.OfRegion(number, Placement, rules),
        _ when group == EtcdGroup.Id => new("the group of the etcd keys", "etcd keys"),
        _ when group == RegionNumber.Placement => new("the placement group", "placement of regions"),
        _ when group == CatalogAccess.Id => new("the catalog of the queue", "message queue"),
        _ => new($"group {group}", $"group {group}"),
    };

    // A member with damage may be unable to copy its data to others. Critical damage has no intact copy to protect.
    private bool IsReliable(ulong member) =>
        IsPresent(member) && !Has(member, "file_damaged", "keys_damaged", "messages_damaged");

    private bool IsPresent(ulong member) =>
        Members.Contains(member) && !Leaving.Contains(member) && Reports[member].Disk < DiskState.Stopped;

    private bool Has(ulong member, params string[] warnings) => Reports[member].Problems.Any(
        one => one.Severity == Severity.Warning && warnings.Contains(one.Code, StringComparer.Ordinal));
}
