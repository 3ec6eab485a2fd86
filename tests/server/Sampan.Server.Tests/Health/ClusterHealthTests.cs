using Sampan.Etcd.Machine;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Regions.Health;
using Sampan.Server.Alarms;
using Sampan.Server.Health;

namespace Sampan.Server.Tests.Health;

/// <summary>
/// Purpose: the answers about a cluster follow from its reports. A cluster is a string with one letter for each of the
/// members 1, 2 and so on: up to date (u), behind in the region (b), without its replica (n), down (d), removed (r),
/// leaving (l), with a hung disk (h), with a corrupt file (c), with damaged keys in the region (k) or elsewhere
/// (o), or of another version (e).
/// </summary>
public sealed class ClusterHealthTests
{
    [Theory]
    [InlineData("uuu", "123", true, true)]
    [InlineData("uue", "123", true, true)]
    [InlineData("huu", "123", true, true)]
    [InlineData("uub", "123", false, false)]
    [InlineData("uun", "123", false, false)]
    [InlineData("uud", "123", false, false)]
    [InlineData("uuh", "123", false, false)]
    [InlineData("uuc", "123", false, false)]
    [InlineData("uuk", "123", false, false)]
    [InlineData("cuu", "123", true, true)]
    [InlineData("uulnn", "123", false, false)]
    [InlineData("uurn", "123", false, false)] // The replacement has no copy yet.
    [InlineData("uurn", "12", false, false)]
    [InlineData("uuru", "124/123", false, false)]
    [InlineData("uuru", "124", true, true)]
    [InlineData("uur", "123", false, false)]
    [InlineData("uu", "12", false, true)] // The cluster shrinks to one member.
    [InlineData("uuud", "123", false, true)]
    [InlineData("unn", "1", false, false)]
    [InlineData("nunrr", "245", true, true)] // The region is lost with or without member 1.
    public void Member_1_may_stop_or_leave_only_if_each_group_keeps_a_majority(
        string cluster, string voters, bool mayStop, bool mayLeave)
    {
        var health = HealthOf(cluster, voters);
        Assert.Equal((mayStop, mayLeave), (health.FindStopObstacles(1) is [], health.FindRemovalObstacles(1) is []));
    }

    [Theory]
    [InlineData("uuu", "123", true, "", true)]
    [InlineData("nuuu", "234", true, "", true)]
    [InlineData("uue", "123", true, "versions", true)]
    [InlineData("uuunn", "123", true, "few_voters", true)]
    [InlineData("uud", "123", true, "member_down", true)]
    [InlineData("buu", "123", true, "member_behind", false)]
    [InlineData("nuu", "123", true, "member_behind", false)]
    [InlineData("nuur", "234", true, "copies_missing", false)]
    [InlineData("nuu", "23", true, "copies_missing", false)]
    [InlineData("uuu", "123/12", true, "copies_missing", false)]
    [InlineData("uuurr", "12345", true, "copies_missing", true)]
    [InlineData("nuur", "234", false, "unavailable", true)] // A broken group keeps no member unready.
    [InlineData("uuu", "123", false, "unavailable", true)]
    [InlineData("udd", "123", false, "no_majority member_down member_down", true)]
    public void Problems_and_the_readiness_of_member_1_follow_from_the_replicas(
        string cluster, string voters, bool hasLeader, string codes, bool hasCaughtUp)
    {
        var health = HealthOf(cluster, voters, hasLeader);
        var members = health.Members.Select(id => new Member(new(id), new(id)) { Incarnation = new(1, id) });
        var problems = new ClusterProblems(health, id => $"m{id}").Find(members, _ => false);
        Assert.Equal(codes, string.Join(' ', problems.Select(problem => problem.Code)));
        Assert.All(problems.Where(one => one.Code is "versions"), one => Assert.Matches("upgrade hold", one.Advice));
        Assert.Equal(hasCaughtUp, health.FindUnfinished(1) is []);
    }

    [Theory]
    [InlineData("uuu", "123", true, "accepted 1, accepted 1")]
    [InlineData("uue", "123", true, "accepted 1, accepted 1")]
    [InlineData("uub", "123", true, "accepted 1, accepted 0")]
    [InlineData("uud", "123", true, "accepted 0, accepted 0")]
    [InlineData("uuh", "123", true, "accepted 0, accepted 0")]
    [InlineData("uhh", "123", true, "refused 0, refused 0")]
    [InlineData("udd", "123", false, "refused 0, refused 0")]
    [InlineData("uuunn", "123", true, "accepted 2, accepted 1")]
    [InlineData("uuuuu", "12345", true, "accepted 2, accepted 2")]
    [InlineData("uuuud", "123/125", true, "accepted 1, accepted 0")]
    [InlineData("uddnn", "123", false, "accepted 0, refused 0")]
    public void The_margins_of_etcd_keys_and_key_values_are_those_of_their_weakest_groups(
        string cluster, string voters, bool hasLeader, string margins)
    {
        var found = PartMargin.Of(HealthOf(cluster, voters, hasLeader));
        Assert.Equal(margins, string.Join(", ", found.Select(one => $"{one.Writes} {one.Survives}")));
    }

    [Theory]
    [InlineData("uuu", "123", null)]
    [InlineData("uku", "123", 2)]
    [InlineData("ukk", "123", 2)] // One at a time.
    [InlineData("kkk", "123", null)] // No copy is known to be intact.
    [InlineData("kko", "123", 1)]
    [InlineData("kud", "123", null)] // The restart would cost the majority.
    [InlineData("kub", "123", null)]
    [InlineData("kkkuu", "234", 1)]
    [InlineData("ukkku", "234", null)]
    [InlineData("k", "1", null)]
    public void A_member_replaces_damaged_keys_only_if_it_may_stop_and_another_has_them_intact(
        string cluster, string voters, int? repairer) =>
        Assert.Equal((ulong?)repairer, HealthOf(cluster, voters).FindKeyRepairer());

    [Theory]
    [InlineData(12, 1)]
    [InlineData(11, null)]
    public void Stopped_replicas_are_repaired_from_the_last_one_only_if_it_can_win_an_election(
        ulong lastIndex, int? repairer)
    {
        var (region, etcd) = (RegionNumber.ToGroup(1), Replica(EtcdGroup.Id, "123", applied: 10));
        var stopped = new MemberReport
        {
            Problems = [new("keys_damaged", Severity.Warning, "m", "text", "advice")],
            Replicas = [etcd],
            Copies = [new(region, LastIndex: 12, MayBeDamaged: false)],
        };
        var intact = new MemberReport
        {
            Replicas = [etcd, Replica(region, "123", applied: 10, isLed: false)],
            Copies = [new(region, lastIndex, MayBeDamaged: false)],
        };
        var reports = new Dictionary<ulong, MemberReport> { [1] = stopped, [2] = stopped, [3] = intact };

        var health = new ClusterHealth(reports, reports, new PlacementState()) { Members = [1, 2, 3] };

        Assert.Equal((ulong?)repairer, health.FindKeyRepairer());
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(20, true)]
    public void A_busy_group_must_commit_and_its_voters_need_only_the_entries_of_the_first_round(
        ulong commitIndex, bool commits)
    {
        var group = new ClusterHealth(Round(10, 5), Round(commitIndex, 10), new()) { Members = [1] }.Groups[0];
        Assert.Equal((commits, 1UL), (group.Commits, Assert.Single(group.UpToDate)));

        static Dictionary<ulong, MemberReport> Round(ulong commit, ulong applied) => new()
        {
            [1] = new() { Replicas = [Replica(EtcdGroup.Id, "1", applied, commit, isCommitting: true)] },
        };
    }

    [Theory]
    [InlineData("region 2 has no majority", "Region 2 has no majority.")]
    [InlineData("region 2 cannot be split: half of them are for the key secret", "Region 2 cannot be split.")]
    public void A_warning_about_regions_is_a_problem_that_names_no_key(string warning, string text)
    {
        var health = HealthOf("uuu", "123");
        health.Placement.Warnings = [warning];
        var problem = Assert.Single(new ClusterProblems(health, id => $"m{id}").Find([], _ => false));
        Assert.Equal(("placement", text), (problem.Code, problem.Text));
    }

    [Fact]
    public void A_report_has_the_documented_bytes_and_a_cut_one_is_ignored()
    {
        // The seven high bytes of a number.
        const string Z = "00000000000000";
        var report = new MemberReport
        {
            Version = "v",
            Disk = DiskState.Full,
            Leaving = [7],
            Problems = [new("a", Severity.Warning, "b", "c", "d")],
            Replicas = [Replica(EtcdGroup.Id, "2/3", applied: 9)],
            Copies = [new(new(4), LastIndex: 5, MayBeDamaged: true)],
            Peers = [6],
        };
        var bytes = Convert.FromHexString(
            ($"017602 0107{Z} 01016101016201630164 0101{Z} 00{Z} 0A{Z} 09{Z} 0100 0102{Z} 0103{Z} 0104{Z} 05{Z} 01"
                + $" 0106{Z}")
                .Replace(" ", string.Empty, StringComparison.Ordinal));
        Assert.Equal(bytes, report.Encode());
        Assert.Equal(bytes, MemberReport.Decode([.. bytes, 42])?.Encode());
        Assert.All(Enumerable.Range(0, bytes.Length), end => Assert.Null(MemberReport.Decode(bytes[..end])));
    }

    [Theory]
    [InlineData("uuuu", "far", "")]
    [InlineData("uuue", "far", "versions")]
    [InlineData("uuub", "far", "member_behind")]
    [InlineData("uuun", "far", "member_behind")]
    [InlineData("uuun", "main", "learner_incomplete")]
    public void A_learner_that_lacks_writes_is_reported(string cluster, string voterZone, string expected)
    {
        var placement = new PlacementState { Rules = { new() { Prefix = [], VoterZones = [voterZone] } } };
        placement.Stores[4] =
            new() { Report = new() { Store = 4, Incarnation = "4", Zone = "far", TotalBytes = 1, FreeBytes = 1 } };
        var reports = HealthOf(cluster, "123", learners: 1).Reports;
        var health = new ClusterHealth(reports, reports, placement) { Members = IdsOf("1234") };
        var problems = new ClusterProblems(health, id => $"m{id}").Find([], _ => false);
        Assert.Equal(expected, string.Join(' ', problems.Select(problem => problem.Code)));
        Assert.Equal(voterZone is "main", problems.Any(one => ProblemAlarms.NameOf(one) is "cluster.regions"));
    }

    [Theory]
    [InlineData("ur", "12", true, true)]
    [InlineData("ur", "1/12", true, true)]
    [InlineData("ur", "12", false, false)]
    [InlineData("uur", "123", true, false)]
    public void A_removed_member_is_reported_while_a_group_needs_it(
        string cluster, string voters, bool isRunning, bool isReported)
    {
        var problems = new ClusterProblems(HealthOf(cluster, voters), id => $"m{id}").Find([], _ => isRunning);
        Assert.Equal(isReported, problems.Any(problem => problem.Code is "member_leaving"));
    }

    [Theory]
    [InlineData(3UL)]
    [InlineData(2UL)]
    public void A_member_that_another_one_reaches_has_a_broken_link(ulong ownPeer)
    {
        var report = new MemberReport { Replicas = [Replica(EtcdGroup.Id, "123", applied: 10)], Peers = [1, 2] };
        var reports = new Dictionary<ulong, MemberReport>
        {
            [1] = new() { Replicas = report.Replicas, Peers = [ownPeer] },
            [3] = Assert.IsType<MemberReport>(MemberReport.Decode(report.Encode())),
        };
        var health = new ClusterHealth(reports, reports, new PlacementState()) { Members = [1, 2, 3] };

        var problems = new ClusterProblems(health, id => $"m{id}") { Self = 1 }
            .Find([new Member(new(2), new(2)) { Incarnation = new(1, 2) }], _ => false);

        Assert.Equal("Member m1 cannot reach member m2, although m3 can.", Assert.Single(problems).Text);
    }

    [Theory]
    [InlineData("placement", "regions", "unavailable", true)]
    [InlineData("placement", "regions", "member_down", false)]
    [InlineData("member_behind", "c", "disk_full", true)]
    [InlineData("member_behind", "b", "disk_full", false)]
    [InlineData("disk_low", "b", "unavailable", false)]
    public void Only_what_another_problem_always_causes_is_a_consequence(
        string code, string subject, string other, bool follows)
    {
        var problem = new Problem(code, Severity.Warning, subject, "text", "advice");

        Assert.False(problem.FollowsFrom([problem]));
        Assert.Equal(follows, problem.FollowsFrom([problem, new(other, Severity.Critical, "c", "", "")]));
    }

    private static ulong[] IdsOf(string digits) => [.. digits.Select(digit => (ulong)(digit - '0'))];

    private static ReplicaReport Replica(
        GroupId group, string voters, ulong applied, ulong commit = 10, bool isLed = true, bool isCommitting = false) =>
        new()
        {
            Group = group,
            CommitIndex = commit,
            AppliedIndex = applied,
            HasLeader = isLed,
            IsCommitting = isCommitting,
            Voters = IdsOf(voters.Split('/')[0]),
            OutgoingVoters = IdsOf(voters.Split('/').ElementAtOrDefault(1) ?? string.Empty),
        };

    private static ClusterHealth HealthOf(string cluster, string voters, bool hasLeader = true, int learners = 0)
    {
        var members = cluster.Select((state, i) => (Id: (ulong)i + 1, state)).Where(one => one.state != 'r').ToArray();
        var etcd = Replica(EtcdGroup.Id, string.Concat(members[..^learners].Select(one => one.Id)), applied: 10);
        var reports = members.Where(one => one.state != 'd').ToDictionary(
            one => one.Id,
            one => new MemberReport
            {
                Version = one.state == 'e' ? "0.4.0" : "0.5.0",
                Disk = one.state == 'h' ? DiskState.Stopped : DiskState.Healthy,
                Problems = one.state is 'c' or 'k' or 'o'
                    ? [new(one.state == 'c' ? "file_damaged" : "keys_damaged", Severity.Warning, "m", "text", "advice")]
                    : [],
                Copies = one.state == 'k' ? [new(RegionNumber.ToGroup(1), LastIndex: 10, MayBeDamaged: true)] : [],
                Leaving = one.state == 'l' ? [one.Id] : [],
                Replicas = one.state == 'n'
                    ? [etcd]
                    : [etcd, Replica(RegionNumber.ToGroup(1), voters, one.state == 'b' ? 9UL : 10, isLed: hasLeader)],
            });
        return new ClusterHealth(reports, reports, new PlacementState()) { Members = etcd.Voters };
    }
}
