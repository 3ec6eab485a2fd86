using Sampan.Etcd.Machine;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Rules;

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
            _groups[id] = Judge(GroupPlan.Of(id, placement, rules), NewestOf(before[id]), [.. now[id]]);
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
        Groups.Any(group => group.Behind.Any() || (!group.Commits && group.IsMajority(group.Running)));

    /// <summary>Returns the groups that have no majority of up-to-date voters without a member.</summary>
    public GroupHealth[] FindStopObstacles(ulong member) =>
        [.. Groups.Where(group => group.HasVoter(member) && !group.IsMajority(FindReliable(group, member)))];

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
            && 2 * group.Voters.Intersect(FindReliable(group, member)).Count() > group.Voters.Length - 1;
    }

    /// <summary>Whether a group has fewer voters on members of the cluster than it should have.</summary>
    public bool LacksCopies(GroupHealth group) => group.Voters.Count(Members.Contains)
        < Math.Min(group.Plan.Voters, Math.Max(Voters.Length, group.Voters.Length));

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

    private static ILookup<GroupId, Replica> ByGroup(IReadOnlyDictionary<ulong, MemberReport> reports) => reports
        .SelectMany(member => member.Value.Replicas.Select(report => new Replica(member.Key, report)))
        .ToLookup(replica => replica.Report.Group);

    private static ReplicaReport? NewestOf(IEnumerable<Replica> replicas) => replicas.Select(replica => replica.Report)
        .MaxBy(report => (report.Generation, report.CommitIndex, report.IsCommitting, report.Voters.Length));

    private GroupHealth Judge(GroupPlan plan, ReplicaReport? before, Replica[] replicas)
    {
        var newest = NewestOf(replicas);
        var voters = newest is { Voters.Length: > 0 } ? newest.Voters : plan.RecordedVoters;
        var goal = (before?.Generation == newest?.Generation ? before : newest)?.CommitIndex;
        var current = Array.FindAll(replicas, replica => replica.Report.Generation == newest?.Generation);
        var isStuck = before?.IsCommitting == true && newest?.CommitIndex == goal;

        // Without trust in the members of an earlier release, no member could stop during an upgrade.
        var trusted = Array.FindAll(voters, voter => Reports.GetValueOrDefault(voter) == MemberReport.OfEarlierRelease);
        return new GroupHealth
        {
            Plan = plan,
            Voters = voters,
            OutgoingVoters = newest?.OutgoingVoters ?? [],
            Running = [.. current.Select(one => one.Member), .. trusted],
            UpToDate = [.. current.Where(one => one.Report.AppliedIndex >= goal).Select(one => one.Member), .. trusted],
            Commits = !isStuck && (current.Any(one => one.Report.HasLeader) || 2 * trusted.Length > voters.Length),
        };
    }

    private ulong[] FindReliable(GroupHealth group, ulong without) => Array.FindAll(
        group.UpToDate,
        member => member != without && Members.Contains(member) && !Leaving.Contains(member)
            && Reports[member].Disk < DiskState.Stopped);

    private readonly record struct Replica(ulong Member, ReplicaReport Report);
}
