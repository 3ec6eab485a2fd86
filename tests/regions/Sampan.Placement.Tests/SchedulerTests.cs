using System.Text;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>
/// Purpose: each scheduler finds the decision that an administrator expects, says why, and none without need.
/// </summary>
public sealed class SchedulerTests
{
    private static readonly Dictionary<string, Func<SchedulerCase>> _cases = new(StringComparer.Ordinal)
    {
        ["balanced cluster"] = () => Three(),
        ["too few voters"] = () => Of(4).Region(TestPlacement.Region(1, "..", [1])),
        ["removed store"] = () => Three().Apply(new RemoveStore(3)),
        ["removed store, no other one"] = () =>
            Of(3).Region(TestPlacement.Region(1, "..", [1, 2, 3])).Apply(new RemoveStore(3)),
        ["draining store"] = () => Three().Apply(new DrainStore(2, IsDraining: true)),
        ["draining leader, no other store"] = () =>
            Of(3).Region(TestPlacement.Region(1, "..", [1, 2, 3])).Apply(new DrainStore(1, IsDraining: true)),
        ["empty region on a draining store"] = () =>
            Three().Region(TestPlacement.Region(2, null, [4])).Apply(new DrainStore(4, IsDraining: true)),
        ["empty region has lost a voter"] = () => Three().Region(TestPlacement.Region(2, null, [1, 2])),
        ["empty region has lost a voter that its rule does not need"] = () => Of(3)
            .Region(TestPlacement.Region(1, "..", [1]))
            .Region(TestPlacement.Region(2, null, [1, 2]))
            .Apply(new SetRule(TestPlacement.Rule(string.Empty, voters: 1))),
        ["empty region has lost its majority"] = () =>
            Three().Region(TestPlacement.Region(2, null, [4])).Apply(new RemoveStore(4)),
        ["lost copy, and a rule that wants two more"] = () => Of(6)
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3]))
            .Region(TestPlacement.Region(2, "m..n", [1, 2, 6]))
            .Apply(new SetRule(TestPlacement.Rule(string.Empty, voters: 5)))
            .Apply(new SetRule(TestPlacement.Rule("m")))
            .Apply(new RemoveStore(6)),
        ["single store"] = () => Of(1).Region(TestPlacement.Region(1, "..", [1])),
        ["rule wants more voters than there are stores"] = () =>
            Neighbors(50, 50).Apply(new SetRule(TestPlacement.Rule(string.Empty, voters: 5))),
        ["removed store, the other one is full"] = () => Three().Apply(new RemoveStore(3))
            .Apply(new Report { Store = TestPlacement.Store(4, freeBytes: 1L << 30), Regions = [] }),
        ["draining store, the others do not fit"] = () => new SchedulerCase().Stores("x", "x", "x", "y", "x")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3]))
            .Apply(new SetRule(new() { Prefix = [], VoterZones = ["x"] }))
            .Apply(new DrainStore(3, IsDraining: true))
            .Silent(5, minutes: 2),
        ["silent for a moment"] = () => Three().Silent(3, minutes: 29),
        ["silent for long"] = () => Three().Silent(3, minutes: 30),
        ["more than a third are silent"] = () => Three().Silent(3, minutes: 40).Silent(4, minutes: 1),
        ["no majority"] = () => Three().Silent(3, minutes: 40).Apply(new RemoveStore(2)),
        ["two voters in one zone"] = () => new SchedulerCase().Stores("x", "y", "y", "z")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3])),
        ["all stores in two zones"] = () => new SchedulerCase().Stores("x", "y", "y")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3])),
        ["one voter is enough"] = () =>
            Three().Apply(new SetRule(TestPlacement.Rule(string.Empty, voters: 1))),
        ["one voter is enough for the first keys"] = () => Of(3)
            .Region(TestPlacement.Region(1, "..c", [1, 2, 3]))
            .Region(TestPlacement.Region(2, "c..", [2, 1, 3]))
            .Apply(new SetRule(TestPlacement.Rule("c", voters: 1))),
        ["leader in another zone"] = () => new SchedulerCase().Stores("x", "y", "z")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3]))
            .Apply(new SetRule(TestPlacement.Rule(string.Empty, leaderZone: "z"))),
        ["no voter in the zone of the leader"] = () => new SchedulerCase().Stores("x", "y", "z", "w")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3]))
            .Apply(new SetRule(TestPlacement.Rule(string.Empty, leaderZone: "w"))),
        ["learner in a zone"] = () => new SchedulerCase().Stores("x", "y", "z", "w", "v")
            .Region(TestPlacement.Region(1, "..", [1, 2, 3]))
            .Apply(new SetRule(new() { Prefix = [], Learners = 1, LearnerZone = "v" })),
        ["large region"] = () => Three(mebibytes: 129),
        ["large region that grows at its end"] = () => Of(3).Region(Growing()),
        ["large region and an empty one"] = () =>
            Three(mebibytes: 129).Region(TestPlacement.Region(5, null, [4, 1, 2])),
        ["many requests"] = () => Of(3).Region(Loaded("m")),
        ["many requests for one key"] = () => Of(3).Region(Loaded("m", isHot: true)),
        ["many requests for keys that stay together"] = () =>
            Of(3).Region(Loaded("a/1/m")).Apply(new SetRule(TestPlacement.Rule(string.Empty, keepTogether: 2))),
        ["rule within a region"] = () => Three().Apply(new SetRule(TestPlacement.Rule("order/"))),
        ["small neighbors"] = () => Neighbors(10, 20),
        ["small neighbors are too large together"] = () => Neighbors(16, 16),
        ["small neighbors with different rules"] = () =>
            Neighbors(10, 20).Apply(new SetRule(TestPlacement.Rule("n"))),
        ["small region, paused"] = () => Neighbors(10, 20).Apply(new PauseDecisions(DateTimeOffset.MaxValue)),
        ["silent for long, paused"] = () =>
            Three().Silent(3, minutes: 30).Apply(new PauseDecisions(DateTimeOffset.MaxValue)),
        ["one store has all leaders"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3], requests: 500))
            .Region(TestPlacement.Region(2, "m..", [1, 2, 3], requests: 700)),
        ["store without leaders has just stopped"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3], requests: 500))
            .Region(TestPlacement.Region(2, "m..", [1, 2, 3], requests: 700))
            .Silent(3, minutes: 1 / 60.0),
        ["store without leaders gets a replica"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3], requests: 500))
            .Region(TestPlacement.Region(2, "m..t", [1, 2, 3], requests: 700))
            .Region(TestPlacement.Region(3, "t..", [2, 1]))
            .Apply(Decide.For(TestPlacement.Region(3, "t..", [2, 1]), Goal.OfMembers([1, 2, 3], []), "test")),
        ["store without leaders gets a replica, and the others differ little"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3], requests: 500))
            .Region(TestPlacement.Region(2, "m..t", [1, 2, 3], requests: 300))
            .Region(TestPlacement.Region(3, "t..", [2, 1], requests: 450))
            .Apply(Decide.For(TestPlacement.Region(3, "t..", [2, 1]), Goal.OfMembers([1, 2, 3], []), "test")),
        ["equal regions that cannot be divided equally"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..g", [1, 2, 3], requests: 1020))
            .Region(TestPlacement.Region(2, "g..m", [1, 2, 3], requests: 1030))
            .Region(TestPlacement.Region(3, "m..t", [2, 1, 3], requests: 990))
            .Region(TestPlacement.Region(4, "t..", [3, 1, 2], requests: 970)),
        ["one region has requests, the others none"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..g", [1, 2, 3], requests: 112))
            .Region(TestPlacement.Region(2, "g..m", [1, 2, 3]))
            .Region(TestPlacement.Region(3, "m..t", [2, 1, 3]))
            .Region(TestPlacement.Region(4, "t..", [3, 1, 2])),
        ["one store has all idle leaders"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..m", [1, 2, 3]))
            .Region(TestPlacement.Region(2, "m..", [1, 2, 3])),
        ["rule after a split"] = () => Of(3)
            .Region(TestPlacement.Region(1, "..a/1/m", [1, 2, 3], mebibytes: 60))
            .Region(TestPlacement.Region(2, "a/1/m..", [2, 1, 3], mebibytes: 50))
            .Apply(new SetRule(TestPlacement.Rule(string.Empty, keepTogether: 2))),
        ["few requests"] = () => Of(3).Short()
            .Region(TestPlacement.Region(1, "..h", [1, 2, 3], requests: 19))
            .Region(TestPlacement.Region(2, "h..p", [1, 2, 3], requests: 19))
            .Region(TestPlacement.Region(3, "p..t", [2, 1, 3]))
            .Region(TestPlacement.Region(4, "t..", [3, 1, 2])),
        ["one store has no replicas"] = () => Of(4)
            .Region(TestPlacement.Region(1, "..h", [1, 2, 3], mebibytes: 90))
            .Region(TestPlacement.Region(2, "h..p", [2, 1, 3], mebibytes: 100))
            .Region(TestPlacement.Region(3, "p..", [3, 1, 2], mebibytes: 80)),
    };

    [Theory]
    [InlineData("balanced cluster", null)]
    [InlineData("too few voters", "1: change its members to a b c: it has 1 voter, and its rule wants 3")]
    [InlineData("removed store", "1: change its members to a b d: c was removed")]
    [InlineData("removed store, no other one", null)]
    [InlineData("draining store", "1: change its members to a c d: b is draining")]
    [InlineData("draining leader, no other store", "1: make b its leader: a leads it and is draining")]
    [InlineData("empty region on a draining store", "2: change its members to a b c: d is draining")]
    [InlineData(
        "empty region has lost a voter", "2: change its members to a b d: it has 2 voters, and its rule wants 3")]
    [InlineData(
        "empty region has lost a voter that its rule does not need",
        "2: change its members to a b c: it has 2 voters, and needs 3")]
    [InlineData("lost copy, and a rule that wants two more", "2: change its members to a b d: f was removed")]
    [InlineData("silent for a moment", null)]
    [InlineData("silent for long", "1: change its members to a b d: c has been silent for 30 min")]
    [InlineData("more than a third are silent", null)]
    [InlineData("no majority", null)]
    [InlineData("two voters in one zone", "1: change its members to a c d: b is in one zone with another voter")]
    [InlineData("all stores in two zones", null)]
    [InlineData("one voter is enough", "1: change its members to a: it has 3 voters, and its rule wants 1")]
    [InlineData("one voter is enough for the first keys", "2: split it at d into region 3: another rule begins at d")]
    [InlineData("leader in another zone", "1: make c its leader: its leader shall be in the zone z")]
    [InlineData(
        "no voter in the zone of the leader", "1: change its members to a c d: its leader shall be in the zone w")]
    [InlineData(
        "learner in a zone", "1: change its members to a b c, learners e: it has 0 learners, and its rule wants 1")]
    [InlineData("large region", "1: move half of its bytes to region 2: it has 129 MiB, more than 128 MiB")]
    [InlineData(
        "large region that grows at its end", "1: split it at its end into region 2: it has 97 MiB, more than 96 MiB")]
    [InlineData(
        "large region and an empty one", "1: move half of its bytes to region 5: it has 129 MiB, more than 128 MiB")]
    [InlineData("many requests", "1: split it at m into region 2: it has 11000 requests/s, more than 10000")]
    [InlineData("many requests for one key", null)]
    [InlineData(
        "many requests for keys that stay together",
        "1: split it at a/1/ into region 2: it has 11000 requests/s, more than 10000")]
    [InlineData("rule within a region", "1: split it at order/ into region 2: another rule begins at order/")]
    [InlineData("small neighbors", "1: merge it into region 2: both have 30 MiB, less than 32 MiB")]
    [InlineData("small neighbors are too large together", null)]
    [InlineData("small neighbors with different rules", null)]
    [InlineData("small region, paused", null)]
    [InlineData("silent for long, paused", "1: change its members to a b d: c has been silent for 30 min")]
    [InlineData(
        "one store has all leaders",
        "1: make c its leader: a leads 2 regions with 1200 requests/s, and c 0 with 0")]
    [InlineData(
        "store without leaders has just stopped",
        "1: make b its leader: a leads 2 regions with 1200 requests/s, and b 0 with 0")]
    [InlineData(
        "store without leaders gets a replica",
        "1: make b its leader: a leads 2 regions with 1200 requests/s, and b 1 with 0")]
    [InlineData("store without leaders gets a replica, and the others differ little", null)]
    [InlineData("equal regions that cannot be divided equally", null)]
    [InlineData("one region has requests, the others none", null)]
    [InlineData(
        "one store has all idle leaders", "1: make c its leader: a leads 2 regions with 0 requests/s, and c 0 with 0")]
    [InlineData("rule after a split", "2: merge it into region 1: the keys before and after a/1/m stay together")]
    [InlineData("few requests", null)]
    [InlineData("one store has no replicas", "2: change its members to b c d: a has 270 MiB and d 0 MiB")]
    public void Decisions(string situation, string? decision) => Assert.Equal(decision, _cases[situation]().Next());

    [Fact]
    public void Region_is_not_merged_soon_after_its_split()
    {
        var placement = Neighbors(10, 20);
        var region = placement.Placement.State.Regions[2];
        region.SplitTime = placement.Placement.Time;
        Assert.Null(placement.Next());

        placement.Placement.Time += new PlacementOptions().MergeDelay;

        Assert.NotNull(placement.Next());
    }

    [Fact]
    public void Two_regions_at_a_time_get_new_members_on_a_store()
    {
        var placement = Of(4);
        for (var i = 1UL; i <= 4; i++)
        {
            placement.Region(TestPlacement.Region(i, $"{i}..{i + 1}", [1, 2, 3]));
        }

        placement.Apply(new DrainStore(3, IsDraining: true));

        Assert.NotNull(placement.Next());
        Assert.NotNull(placement.Next());
        Assert.Null(placement.Next(MemberScheduler.FindNext));
        Assert.Empty(PlacementWarnings.Find(placement.Overview));

        // The new member is a learner until it has the keys.
        placement.Region(new ReportedRegion
        {
            Region = 1,
            Term = 1,
            Version = 1,
            Keys = TestPlacement.Keys("1..2"),
            Leader = 1,
            Voters = [1, 2, 3],
            Learners = [4],
        });
        Assert.Null(placement.Next(MemberScheduler.FindNext));
        placement.Region(TestPlacement.Region(1, "1..2", [1, 2, 4])).Apply(new EndGoal(1, 1));
        Assert.StartsWith("3:", placement.Next(MemberScheduler.FindNext), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3UL, 1UL, 2UL)]
    [InlineData(1UL, 2UL)]
    public void Four_regions_at_a_time_replace_a_lost_copy_on_a_store(params ulong[] voters)
    {
        var placement = Of(4);
        for (var i = 1UL; i <= 5; i++)
        {
            placement.Region(TestPlacement.Region(i, $"{i}..{i + 1}", [.. voters.Order()]));
        }

        placement.Apply(new RemoveStore(3));

        Assert.All(Enumerable.Range(0, 4), _ => Assert.NotNull(placement.Next(MemberScheduler.FindNext)));
        Assert.Null(placement.Next(MemberScheduler.FindNext));
    }

    [Theory]
    [InlineData(256, null)]
    [InlineData(257, "2: move half of its bytes to region 3: it has 257 MiB, more than 256 MiB")]
    public void Splits_by_size_wait_while_a_lost_copy_is_replaced(long mebibytes, string? decision)
    {
        var placement = Of(4);
        placement.Region(TestPlacement.Region(1, "..m", [1, 2, 3]));
        placement.Region(TestPlacement.Region(2, "m..", [1, 2, 4], mebibytes));
        placement.Apply(new RemoveStore(3));
        Assert.NotNull(placement.Next(MemberScheduler.FindNext));

        Assert.Equal(decision, placement.Next(SplitScheduler.FindNext));

        placement.Region(TestPlacement.Region(1, "..m", [1, 2, 4])).Apply(new EndGoal(1, 1));
        Assert.Equal(decision is null, placement.Next(SplitScheduler.FindNext) is not null);
    }

    [Theory]
    [InlineData(true, "1: change its members to a b d: c was removed")]
    [InlineData(false, "1: move half of its bytes to region 3: it has 129 MiB, more than 128 MiB")]
    public void Split_that_waits_for_a_lost_store_is_replaced(bool isRemoved, string decision)
    {
        var placement = Three(mebibytes: 129);
        Assert.NotNull(placement.Next());
        placement.Region(TestPlacement.Region(2, keys: null, [1, 2]));
        Assert.Null(placement.Next());

        _ = isRemoved ? placement.Apply(new RemoveStore(3)) : placement.Silent(3, minutes: 1);

        Assert.Equal(decision, placement.Next());
        Assert.Null(placement.Placement.State.Regions[2].Goal);
        Assert.Null(placement.Next(SplitScheduler.FindNext));
    }

    /// <summary>Each target region begins on the leader, so another one would wait too.</summary>
    [Fact]
    public void Split_whose_leader_is_silent_is_not_replaced()
    {
        var placement = Three(mebibytes: 129);
        Assert.NotNull(placement.Next());

        placement.Silent(1, minutes: 1);

        Assert.Null(placement.Next());
    }

    [Fact]
    public void Merge_that_waits_for_a_removed_store_does_not_delay_the_repair()
    {
        var placement = Of(4)
            .Region(TestPlacement.Region(1, "..m", [1, 2, 4], mebibytes: 10))
            .Region(TestPlacement.Region(2, "m..", [1, 2, 3], mebibytes: 20));
        Assert.StartsWith("1: merge", placement.Next(MergeScheduler.FindNext), StringComparison.Ordinal);

        placement.Apply(new RemoveStore(3));

        Assert.Equal("2: change its members to a b d: c was removed", placement.Next());
    }

    [Theory]
    [InlineData("..", 0)]
    [InlineData("..m", 1)]
    [InlineData("m..", 1)]
    public void Empty_region_without_a_majority_matters_only_if_keys_are_missing(string others, int warnings)
    {
        var placement = Of(4)
            .Region(TestPlacement.Region(1, others, [1, 2, 3]))
            .Region(TestPlacement.Region(2, keys: null, [4]))
            .Silent(4, minutes: 1);

        Assert.Equal(warnings, PlacementWarnings.Find(placement.Overview).Count);
    }

    [Fact]
    public void Another_number_is_taken_if_a_new_region_is_not_created()
    {
        var placement = Three(mebibytes: 129);
        Assert.NotNull(placement.Next());
        placement.Region(TestPlacement.Region(1, "..", [2, 1, 3], mebibytes: 129));
        Assert.Null(placement.Next(SplitScheduler.FindAbandoned));

        placement.Silent(1, minutes: 1);

        Assert.Equal(
            "1: move half of its bytes to region 3: a did not create region 2, and is silent",
            placement.Next(SplitScheduler.FindAbandoned));
        Assert.Equal([2UL], placement.Placement.State.FindRegionsToCreate(1, "1"));
        Assert.Equal([3UL], placement.Placement.State.FindRegionsToCreate(2, "2"));
        Assert.Null(placement.Next(SplitScheduler.FindAbandoned));
    }

    [Fact]
    public void Decision_is_replaced_if_its_store_does_not_answer()
    {
        var placement = Of(5).Region(TestPlacement.Region(1, "..", [1, 2, 3])).Apply(new RemoveStore(3));
        Assert.Equal("1: change its members to a b d: c was removed", placement.Next());
        Assert.Null(placement.Next());

        placement.Silent(4, minutes: 1);

        Assert.Equal("1: change its members to a b e: c was removed", placement.Next());
        Assert.Null(placement.Next());
    }

    [Fact]
    public void New_region_begins_without_a_silent_store()
    {
        var placement = Three(mebibytes: 129).Silent(3, minutes: 1);

        Assert.NotNull(placement.Next());

        Assert.Equal([1UL, 2], placement.Placement.State.Regions[2].Goal?.Voters);
    }

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 60)]
    public void A_repair_does_not_wait_longer_after_each_failure(bool isRemoved, int seconds)
    {
        var placement = isRemoved ? Three().Apply(new RemoveStore(3)) : Three().Silent(3, minutes: 30);
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.NotNull(placement.Next());
            placement.Apply(new EndGoal(1, placement.Placement.State.Regions[1].Goal?.Decision ?? 0, "it was refused"));
            Assert.Null(placement.Next());
            placement.Placement.Time += TimeSpan.FromSeconds(seconds);
        }
    }

    [Fact]
    public void Decisions_wait_longer_after_each_failure()
    {
        var placement = Three(mebibytes: 129);
        foreach (var minutes in new[] { 1, 2, 4 })
        {
            Assert.NotNull(placement.Next());
            var goal = placement.Placement.State.Regions[1].Goal;
            placement.Apply(new EndGoal(1, goal?.Decision ?? 0, "all its keys stay together"));

            placement.Placement.Time += TimeSpan.FromMinutes(minutes) - TimeSpan.FromSeconds(1);
            Assert.Null(placement.Next());
            placement.Placement.Time += TimeSpan.FromSeconds(1);
        }
    }

    [Theory]
    [InlineData("balanced cluster", null)]
    [InlineData("no majority", "region 1 has no majority without b c; its keys are unavailable")]
    [InlineData(
        "empty region has lost its majority",
        "region 2 has no majority without d; it has no keys, and `sampan region rescue` removes it")]
    [InlineData("single store", null)]
    [InlineData("removed store", null)]
    [InlineData(
        "removed store, no other one",
        "region 1 cannot be repaired: c was removed, but no member can take a new copy (all members have a copy)")]
    [InlineData(
        "removed store, the other one is full",
        "region 1 cannot be repaired: c was removed, but no member can take a new copy (d has too little free space)")]
    [InlineData(
        "draining store, the others do not fit",
        "region 1 cannot be repaired: c is draining, but no member can take a new copy (d is in the zone y, which the "
        + "rule does not allow; e does not answer)")]
    [InlineData("rule wants more voters than there are stores", null)]
    [InlineData(
        "many requests for one key",
        "region 1 has more than 10000 requests/s and cannot be split: half of them are for the key m")]
    public void Warnings(string situation, string? warning) =>
        Assert.Equal(warning, PlacementWarnings.Find(_cases[situation]().Overview).SingleOrDefault());

    [Fact]
    public void Options_say_what_is_possible()
    {
        new PlacementOptions().Validate();

        var refused = Assert.Throws<ArgumentException>(
            () => new PlacementOptions { MergeBytes = 100 << 20 }.Validate());
        Assert.Contains("MergeBytes is 104857600", refused.Message, StringComparison.Ordinal);
        Assert.Contains("SplitBytes (67108864)", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>A move copies keys before it deletes them, and would use the space that deletions need.</summary>
    [Theory]
    [InlineData(10, false)]
    [InlineData(200, true)]
    public void Keys_move_only_if_5_percent_of_each_disk_stay_free(long spareMebibytes, bool isExpected)
    {
        var free = (TestPlacement.Store(2).TotalBytes / 100 * 5) + (spareMebibytes << 20);
        var report = new Report { Store = TestPlacement.Store(2, freeBytes: free), Regions = [] };
        Assert.Equal(isExpected, Three(mebibytes: 129).Apply(report).Next(SplitScheduler.FindNext) is not null);
        Assert.Equal(isExpected, Neighbors(15, 15).Apply(report).Next(MergeScheduler.FindNext) is not null);
    }

    private static SchedulerCase Of(int stores) =>
        new SchedulerCase().Stores([.. Enumerable.Repeat(string.Empty, stores)]);

    // The other region balances the fourth store.
    private static SchedulerCase Three(long mebibytes = 50) =>
        Of(4).Region(TestPlacement.Region(1, "..", [1, 2, 3], mebibytes));

    private static SchedulerCase Neighbors(long one, long other) => Of(3)
        .Region(TestPlacement.Region(1, "..n", [1, 2, 3], one))
        .Region(TestPlacement.Region(2, "n..o", [2, 1, 3], other));

    private static ReportedRegion Growing() => new()
    {
        Region = 1,
        Term = 1,
        Version = 1,
        Keys = TestPlacement.Keys(".."),
        Leader = 1,
        Voters = [1, 2, 3],
        Learners = [],
        Bytes = 97 << 20,
        GrowsAtEnd = true,
    };

    private static ReportedRegion Loaded(string median, bool isHot = false) => new()
    {
        Region = 1,
        Term = 1,
        Version = 1,
        Keys = TestPlacement.Keys(".."),
        Leader = 1,
        Voters = [1, 2, 3],
        Learners = [],
        Bytes = 50 << 20,
        RequestsPerSecond = 11_000,
        MedianKey = Encoding.UTF8.GetBytes(median),
        IsMedianKeyHot = isHot,
    };
}
