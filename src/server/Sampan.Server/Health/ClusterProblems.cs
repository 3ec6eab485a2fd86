using Sampan.Model;
using Sampan.Placement.Schedulers;
using Sampan.Regions.Health;
using Sampan.Server.Users;

namespace Sampan.Server.Health;

/// <summary>Finds the problems in the result of a survey.</summary>
internal sealed class ClusterProblems(ClusterHealth health, Func<ulong, string> nameOf)
{
    /// <summary>The member that has made the survey.</summary>
    public ulong Self { get; init; }

    /// <summary>Returns the problems of the cluster, followed by those that the members have reported.</summary>
    public IEnumerable<Problem> Find(IEnumerable<Member> members, Func<StoreId, bool> isConnected) =>
    [
        // Without a majority, this member knows too little about the groups.
        .. health.HasMajority ? FindOfGroups().Concat(FindOfLearners()) : [DescribeMinority()],
        .. health.HasMajority ? FindOfRemoved(isConnected) : [],
        .. members.Where(member => !health.Reports.ContainsKey(member.Store.Value))
            .Select(member => DescribeAbsent(member, isConnected(member.Store)) with
            {
                MayPass = isConnected(member.Store),
            }),
        .. health.Reports.Values.SelectMany(report => report.Problems)
            .Where(problem => !OpenPeerPort.IsOnlyAFact(problem))
            .Where(problem => health.HasMajority || problem.Code is not "job_failing"),
        .. FindOfVersions(),
    ];

    private Problem DescribeMinority() => new(
        "no_majority",
        Severity.Critical,
        "cluster",
        "This member reaches no majority of the cluster, so it accepts no writes.",
        "Start the other members, or repair the network. If most members are lost for good, see `sampan recover`.")
    {
        // On an overloaded machine, the answers may only be late.
        MayPass = health.Groups.Any(group => group.Commits),
    };

    private Problem DescribeAbsent(Member member, bool isConnected)
    {
        var name = nameOf(member.Store.Value);

        // This member's own report can be older than the end of its connection.
        var witness = health.Reports
            .FirstOrDefault(one => one.Key != Self && one.Value.Peers.Contains(member.Store.Value)).Key;
        if (!isConnected && witness != 0 && Self != 0)
        {
            return new(
                "member_down", Severity.Warning, name,
                $"Member {nameOf(Self)} cannot reach member {name}, although {nameOf(witness)} can.",
                $"Check the network between {nameOf(Self)} and {name}.");
        }

        // Their groups begin only while all voters run.
        var waiting = health.Groups.Count > 1 || !health.Voters.Contains(member.Store.Value) ? string.Empty
            : " Without it, the first use of the key-value store or the queue fails.";
        return member.Incarnation.IsBound
            ? new("member_down", Severity.Warning, name, $"Member {name} does not answer.{waiting}",
                $"Start it, or if its data is lost, run `sampan member replace {name}`.")
            : new(
                "member_not_started", Severity.Warning, name, $"Member {name} was added, but has not started.{waiting}",
                $"Start it, or run `sampan member remove {member.Store}`.");
    }

    private IEnumerable<Problem> FindOfGroups()
    {
        var used = health.Groups.Where(group => !group.Plan.IsUnused).ToArray();
        foreach (var part in used.GroupBy(group => group.Plan.Part, StringComparer.Ordinal))
        {
            if (part.Where(group => !group.Commits).ToArray() is [_, ..] failed)
            {
                yield return DescribeUnavailable(part.Key, failed);
            }

            if (part.Where(group => group.Commits && (health.LacksCopies(group) || health.CountsRemovedVoter(group)))
                .ToArray() is [_, ..] few)
            {
                yield return new(
                    "copies_missing", Severity.Warning, part.Key, $"Copies are missing: {GroupHealth.NamesOf(few)}.",
                    "Before you stop a member, run `sampan member safe-to-stop NAME --wait`. If the problem stays, "
                    + "see `sampan region list`, or add a member.");
            }
        }

        foreach (var behind in used.Where(group => group.Commits)
            .SelectMany(group => group.Voters.Except(group.UpToDate), (group, member) => (group, member))
            .Where(one => health.Reports.TryGetValue(one.member, out var report)
                && (one.group.Running.Contains(one.member)
                    || !report.Problems.Any(problem => problem.Code is "replica_stopped")))
            .GroupBy(one => nameOf(one.member), one => one.group, StringComparer.Ordinal))
        {
            yield return new(
                "member_behind", Severity.Warning, behind.Key,
                $"Member {behind.Key} lacks recent writes of {GroupHealth.NamesOf([.. behind])}.",
                "It catches up automatically. If the problem stays, check its disk and its network.")
            { MayPass = true };
        }

        // A rule for all keys shows that someone has chosen the number.
        if (health.Voters.Length >= 5 && used.Any(group => group.Plan.IsRegion)
            && !health.Placement.Rules.Any(rule => rule.Prefix.Length == 0))
        {
            yield return new(
                "few_voters", Severity.Note, "regions",
                $"The cluster has {health.Voters.Length} members, but without a rule, a region has 3 voters. So "
                + "the key-value store and the message queue survive only one failure.",
                "To survive two, run `sampan rule set --voters 5`. To keep three, run `sampan rule set --voters 3`.");
        }

        if (health.Placement.Warnings is [var warning, ..])
        {
            var text = PlacementWarnings.WithoutKey(warning);
            yield return new(
                "placement", Severity.Warning, "regions", $"{char.ToUpperInvariant(text[0])}{text[1..]}.",
                "`sampan region list` shows all warnings.")
            { MayPass = true };
        }
    }

    // The answer to a removal cannot carry a warning, and does not wait for a slow group.
    private IEnumerable<Problem> FindOfRemoved(Func<StoreId, bool> isConnected) =>
        from member in health.Groups.SelectMany(one => one.Voters.Concat(one.OutgoingVoters)).Except(health.Members)
        let groups = health.FindStopObstacles(member)
        where groups.Length > 0 && isConnected(new StoreId(member))
        let name = health.Placement.NameOf(member)
        select new Problem(
            "member_leaving", Severity.Warning, name,
            $"Member {name} was removed, but these groups have no majority without it: {GroupHealth.NamesOf(groups)}.",
            "Keep it running until it exits by itself.");

    private IEnumerable<Problem> FindOfLearners() =>
        from learner in health.Learners
        from missing in health.FindMissingOn(learner).GroupBy(one => one.Plan.IsCopiedTo(learner))
        let name = nameOf(learner)
        let groups = GroupHealth.NamesOf([.. missing])
        let getsNone = !health.Groups.Any(one => one.Plan is { IsRegion: true, IsUnused: false } plan
            && plan.IsCopiedTo(learner))
        select missing.Key
            ? new Problem(
                "member_behind", Severity.Warning, name, $"The learner {name} lacks recent writes of {groups}.",
                "It catches up automatically. If the problem stays, check its disk and its network.")
            { MayPass = true }
            : new Problem(
                "learner_incomplete", getsNone ? Severity.Warning : Severity.Note, name,
                $"The learner {name} gets no copy of {groups}, because it is draining or a rule excludes its zone.",
                health.Placement.Stores.GetValueOrDefault(learner) is { IsDraining: true }
                    ? $"Remove it, or run `sampan member drain {name} --end`."
                    : "If it is your second site, add `--learners 1 --learner-zone ZONE` to the rules.")
            { MayPass = true };

    private Problem DescribeUnavailable(string part, GroupHealth[] groups)
    {
        var missing = groups.Where(group => !group.IsMajority(group.Running))
            .SelectMany(group => group.Voters.Except(group.Running)).Distinct().ToArray();
        var stopped = missing.Where(member => health.Members.Contains(member) && !health.Reports.ContainsKey(member));
        var advice = string.Join(", ", stopped.Select(nameOf).Order(StringComparer.Ordinal)) switch
        {
            _ when Array.Find(health.Placement.Warnings, PlacementWarnings.IsOfRecovery) is { } waiting =>
                $"T{PlacementWarnings.WithoutKey(waiting)[1..]}. `sampan region list` names that data.",
            { Length: > 0 } names => $"Start {names}.",
            _ when missing.Except(health.Members).Any() => "Voters were removed: see `sampan region rescue --help`.",
            _ => "Solve the problems of the members first, and read their logs.",
        };
        var text = $"Requests to the {part} fail, because {GroupHealth.NamesOf(groups)} cannot commit.";
        return new("unavailable", Severity.Critical, part, text, advice) { MayPass = missing.Length == 0 };
    }

    private IEnumerable<Problem> FindOfVersions()
    {
        var versions = new SortedSet<string>(health.Reports.Values.Select(one => one.Version), StringComparer.Ordinal);
        if (versions.Count > 1)
        {
            yield return new(
                "versions", Severity.Note, "cluster",
                $"The members run different versions: {string.Join(", ", versions)}.",
                "Complete the upgrade or the rollback. After the last member is upgraded, a rollback needs the hold of "
                + "`sampan upgrade hold`, which `sampan upgrade status` shows.");
        }
    }
}
