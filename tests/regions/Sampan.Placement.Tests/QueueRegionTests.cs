using System.Text.Json;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: queue regions are placed by the rule of the empty prefix, apart from regions of keys.</summary>
public sealed class QueueRegionTests
{
    private const string FormatOne = """
        {"Format":1,"Stores":{"1":{"Report":{"Store":1,"Incarnation":"1","Name":"a","Zone":"",
        "TotalBytes":1073741824000,"FreeBytes":966367641600,"Release":"0.1.0"},"IsDraining":false,"IsRemoved":false}},
        "Regions":{"1":{"Region":1,"Report":{"Region":1,"Term":1,"Version":1,"Keys":{"Start":""},"Leader":1,
        "Voters":[1],"Learners":[]},"RoutingVersion":1}},"Rules":[],"Decisions":[],"LastDecision":0,"LastRegion":1,
        "RoutingVersion":1,"Rescue":0,"RecoveryGeneration":0,"LostRegions":[],"Warnings":[]}
        """;

    private const string FormatTwo = """
        {"Format":2,"Stores":{"1":{"Report":{"Store":1,"Incarnation":"1","Name":"a","Zone":"","TotalBytes":2,
        "FreeBytes":1,"Release":"0.1.0","HasKafkaAddress":true},"IsDraining":false,"IsRemoved":false}},"Regions":
        {"4294967297":{"Region":4294967297,"Report":{"Region":4294967297,"Term":1,"Version":0,"Leader":1,"Voters":[1],
        "Learners":[]},"RoutingVersion":1}},"Rules":[],"Decisions":[],"LastDecision":0,"LastRegion":1,
        "LastQueueRegion":1,"RoutingVersion":1,"Rescue":0,"RecoveryGeneration":0,"LostRegions":[],"Warnings":[]}
        """;

    [Fact]
    public void State_has_format_1_until_the_queue_is_demanded()
    {
        var placement = new TestPlacement().Stores(string.Empty).Region(TestPlacement.Region(1, "..", [1], 0));
        Assert.Equal(FormatOne.ReplaceLineEndings(string.Empty), Json(placement.State));

        Assert.True(placement.Apply(new DemandQueue()));
        Assert.False(placement.Apply(new DemandQueue()));
        Assert.Equal(2, new PlacementCopy(placement.State, previous: null).ToState().Format);
    }

    [Fact]
    public void State_of_format_2_is_read_and_written_unchanged()
    {
        var state = JsonSerializer.Deserialize(FormatTwo, PlacementJson.Default.PlacementState);
        Assert.NotNull(state);
        Assert.Equal([Q(1)], QueueRegions.FindReady(state));
        Assert.Equal(FormatTwo.ReplaceLineEndings(string.Empty), Json(state));
    }

    [Theory]
    [InlineData("17", 17UL)]
    [InlineData("q1", (1UL << 32) + 1)]
    [InlineData("q0", 0UL)]
    [InlineData("q", 0UL)]
    [InlineData("q-1", 0UL)]
    [InlineData("4294967297", 0UL)]
    public void Names_are_parsed(string name, ulong region)
    {
        Assert.Equal(region, RegionNumber.Parse(name));
        Assert.Equal(region == 0 ? "0" : name, RegionNumber.NameOf(region));
    }

    [Fact]
    public void Each_store_gets_four_leaders_and_voters_in_different_zones()
    {
        var cluster = With(["x", "x", "y", "y", "z", "z"]);
        var added = QueueScheduler.FindNext(cluster.Queue);
        Assert.NotNull(added);
        Assert.Equal(24, cluster.Placement.Apply(added));

        var regions = QueueRegions.Of(cluster.Placement.State).ToArray();
        Assert.All(regions.CountBy(region => region.Creator), led => Assert.Equal(4, led.Value));
        Assert.All(regions, region => Assert.Equal([0UL, 1, 2], region.Goal?.Voters?.Select(store => (store - 1) / 2)));
        Assert.All(
            regions.SelectMany(region => region.Goal?.Voters ?? []).CountBy(store => store),
            replicas => Assert.InRange(replicas.Value, 11, 13));
        Assert.Equal((1UL << 33) + 1, RegionNumber.ToGroup(regions[0].Region).Value);
        Assert.Equal(RegionNumber.First, cluster.Placement.State.LastRegion);
        Assert.Null(QueueScheduler.FindNext(cluster.Queue));
        Assert.Throws<CommandException>(() => cluster.Placement.Apply(added));
    }

    [Fact]
    public void Regions_are_added_when_each_answering_store_has_seen_the_demand()
    {
        var cluster = With(["", "", ""]).Apply(new Report { Store = TestPlacement.Store(3), Regions = [] });
        Assert.Null(QueueScheduler.FindNext(cluster.Queue));

        var added = QueueScheduler.FindNext(cluster.Silent(3, minutes: 0.1).Queue);
        Assert.Equal([1UL, 2], added?.Regions.Select(region => region.Creator).Distinct());
    }

    [Fact]
    public void Region_gets_partitions_only_with_all_voters_and_a_majority()
    {
        var cluster = With(
            ["", "", "", ""], Region(1, [1]), Region(2, [1, 2]), Region(3, [1, 2, 3]), Region(4, [1, 3, 4]));
        Assert.Equal([Q(3), Q(4)], QueueRegions.FindReady(cluster.Placement.State));

        cluster.Apply(new SetWarnings([]) { Down = [3, 4] });
        Assert.Equal([Q(3)], QueueRegions.FindReady(cluster.Placement.State));
        Assert.Equal([Q(1)], QueueRegions.FindReady(With([""], Region(1, [1])).Placement.State));
    }

    [Fact]
    public void Store_gets_one_queue_region_at_a_time_and_keys_meanwhile()
    {
        var cluster = With(["", "", "", ""], Region(1, [1, 2, 3]), Region(2, [2, 1, 3]))
            .Region(TestPlacement.Region(1, "..", [1, 2, 3]))
            .Apply(new RemoveStore(3));
        Assert.Equal("q1: change its members to a b d: c was removed", Next(cluster));
        Assert.Equal("1: change its members to a b d: c was removed", Next(cluster));
        Assert.Null(Next(cluster));

        cluster.Region(Region(1, [1, 2, 4])).Apply(new EndGoal(Q(1), 1));
        Assert.Equal("q2: change its members to a b d: c was removed", Next(cluster));
    }

    [Fact]
    public void Store_without_the_address_leads_none()
    {
        var cluster = With(["", "", ""], Region(1, [1, 2, 3])).Apply(Kafka(1, hasAddress: false));
        Assert.Equal("q1: make b its leader: a has no listen-kafka-address", Next(cluster));
        Assert.Equal(
            "a has no listen-kafka-address, so it cannot lead region q1",
            Refusal(cluster, Region(1, [1, 2, 3]), Goal.OfLeader(1)));

        var far = With(["", "", "", ""], Region(1, [1, 2, 3]))
            .Apply(Kafka(1, hasAddress: false)).Apply(Kafka(2, hasAddress: false)).Apply(Kafka(3, hasAddress: false));
        Assert.Equal("q1: change its members to a c d: none of its voters has a listen-kafka-address", Next(far));
    }

    [Fact]
    public void Leaders_of_the_queue_are_balanced_among_themselves()
    {
        var cluster = With(["", "", ""], Region(1, [1, 2, 3], 0), Region(2, [1, 2, 3], 0))
            .Region(TestPlacement.Region(1, "..m", [2, 1, 3])).Region(TestPlacement.Region(2, "m..", [3, 1, 2]));
        Assert.Equal("q1: make c its leader: a leads 2 queue regions, and c 0", Next(cluster));
        Assert.Null(Next(cluster));
    }

    [Fact]
    public void Queue_region_is_never_split_filled_with_keys_or_shrunk()
    {
        var (keys, queue) = (TestPlacement.Region(1, "..", [1, 2, 3], 500), Region(1, [1, 2, 3], 5000));
        var cluster = With(["", "", ""], queue).Region(keys);
        const string Reason = "region q1 belongs to the message queue; only regions of keys can be split or merged";
        Assert.Equal(Reason, Refusal(cluster, keys, Goal.OfSplit(Q(1))));
        Assert.Equal(Reason, Refusal(cluster, queue, Goal.OfSplit(0)));
        Assert.Equal(Reason, Refusal(cluster, queue, Goal.OfMerge(1)));
        Assert.Equal(
            "region q1 would have 1 voters; it must have at least 3", Refusal(cluster, queue, Goal.OfMembers([1], [])));
        Assert.StartsWith("1: move half of its bytes to region 2:", Next(cluster), StringComparison.Ordinal);
        Assert.Equal([1UL], new ReadRoutes(0).Read(cluster.Placement.State).Routes.Select(route => route.Region));
    }

    [Fact]
    public void Region_without_a_majority_is_named_kept_by_a_rescue_and_not_counted()
    {
        var cluster = With(["", "", ""], Region(1, [1, 2, 3])).Apply(new RemoveStore(2)).Apply(new RemoveStore(3))
            .Apply(new BeginRescue("test")).Apply(new EndRescue([Q(1)], 0, 0));
        Assert.Equal(
            ["region q1 has no majority without b c; `sampan region rescue` continues it from its newest copy"],
            PlacementWarnings.Find(cluster.Queue));
        Assert.Empty(PlacementWarnings.Find(cluster.Overview));
        Assert.Empty(cluster.Placement.State.LostRegions);
        Assert.Equal(4, QueueScheduler.FindNext(cluster.Queue)?.Regions.Length);
    }

    [Fact]
    public void Only_the_chosen_store_ends_the_rescue_of_a_region_whatever_its_term_is()
    {
        var cluster = With(["", "", ""], Region(1, [1, 2, 3]));
        var region = cluster.Placement.State.Regions[Q(1)];
        var rescue = new RescueQueueRegion(Q(1), Store: 2, "test");
        Assert.Throws<CommandException>(() => cluster.Apply(rescue));

        cluster.Apply(new BeginRescue("test")).Apply(rescue).Region(Region(1, [1]));
        Assert.Equal((2UL, 3), (region.Rescuer, region.Report?.Voters.Length));
        Assert.Contains("\"Rescuer\":2", Json(cluster.Placement.State), StringComparison.Ordinal);

        cluster.Region(new() { Region = Q(1), Term = 0, Version = 0, Leader = 2, Voters = [2], Learners = [] });
        Assert.Equal((0UL, 1), (region.Rescuer, region.Report?.Voters.Length));
    }

    private static ulong Q(ulong position) => RegionNumber.OfQueue(position);

    private static ReportedRegion Region(ulong position, ulong[] voters, long mebibytes = 50) =>
        TestPlacement.Region(Q(position), keys: null, voters, mebibytes);

    private static Report Kafka(ulong store, bool hasAddress, string zone = "") =>
        new() { Store = TestPlacement.Store(store, zone) with { HasKafkaAddress = hasAddress }, Regions = [] };

    private static SchedulerCase With(string[] zones, params ReportedRegion[] regions)
    {
        var cluster = new SchedulerCase().Apply(new DemandQueue());
        for (var i = 0; i < zones.Length; i++)
        {
            cluster.Apply(Kafka((ulong)i + 1, hasAddress: true, zones[i]));
        }

        return regions.Aggregate(cluster, (all, region) => all.Region(region));
    }

    private static string? Next(SchedulerCase cluster) =>
        cluster.Next(keys => PlacementScheduler.FindNext(keys, cluster.Queue));

    private static string Refusal(SchedulerCase cluster, ReportedRegion region, Goal goal) =>
        Assert.Throws<CommandException>(() => cluster.Apply(Decide.For(region, goal, "test"))).Message;

    private static string Json(PlacementState state) =>
        JsonSerializer.Serialize(state, PlacementJson.Default.PlacementState);
}
