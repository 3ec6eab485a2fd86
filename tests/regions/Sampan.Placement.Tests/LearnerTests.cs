using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: a learner of the cluster, here the last store, holds learner replicas and nothing else.</summary>
public sealed class LearnerTests
{
    [Theory]
    [InlineData("xy", "1", "", "change its members to a, learners b")]
    [InlineData("xy", "1", "2", null)]
    [InlineData("xy", "21", "", "make a its leader")]
    [InlineData("xxxy", "123", "", "change its members to a b c, learners d")]
    [InlineData("xxxy", "123", "4", null)]
    [InlineData("xxxy", "124", "", "change its members to a b c")]
    [InlineData("xxxxy", "123", "45", "change its members to a b c, learners e")]
    public void A_learner_gets_a_copy_and_no_vote(string zones, string voters, string learners, string? expected)
    {
        var cluster = Create(zones, voters, learners);
        Assert.Equal(expected, cluster.Next()?.Split(": ")[1]);
        Assert.Empty(PlacementWarnings.Find(cluster.Overview));
    }

    [Fact]
    public void The_copy_of_a_learner_does_not_wait_longer_after_each_failure()
    {
        var cluster = Create("xxxy", "123", "");
        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.NotNull(cluster.Next());
            cluster.Apply(new EndGoal(1, cluster.Placement.State.Regions[1].Goal?.Decision ?? 0, "it was refused"));
            Assert.Null(cluster.Next());
            cluster.Placement.Time += TimeSpan.FromMinutes(1);
        }
    }

    [Theory]
    [InlineData("x", 0, "", null)]
    [InlineData("x", 1, "y", "c")]
    [InlineData("x", 1, "z", "b")]
    [InlineData("xy", 1, "z", "b c")]
    public void Keys_stay_in_the_zones_of_their_rule(string voterZones, int learners, string zone, string? expected)
    {
        var cluster = Create("xzy", "1", "").Apply(new SetRule(new()
        {
            Prefix = [],
            Voters = 1,
            VoterZones = Split(voterZones),
            Learners = learners,
            LearnerZone = zone,
        }));
        Assert.Equal(expected, cluster.Next()?.Split(": ")[1].Split("learners ")[1]);
    }

    [Theory]
    [InlineData("..")]
    [InlineData(null)]
    public void A_silent_learner_keeps_its_copy_and_a_draining_one_needs_no_successor(string? keys)
    {
        Assert.Null(Create("xxxxy", "123", "5", keys).Silent(5, minutes: 60).Next());
        var draining = Create("xxxy", "123", "4", keys).Apply(new DrainStore(4, IsDraining: true));
        Assert.Equal("change its members to a b c", draining.Next()?.Split(": ")[1]);
    }

    [Fact]
    public void A_voter_is_demoted_only_if_no_store_can_replace_it_and_the_others_answer()
    {
        Assert.Equal([(1UL, 3UL)], MemberScheduler.FindVotingLearners(Create("xxy", "123", "").Overview));
        Assert.Empty(MemberScheduler.FindVotingLearners(Create("xxy", "123", "").Silent(2, minutes: 0.1).Overview));
        Assert.Empty(MemberScheduler.FindVotingLearners(Create("xxxy", "124", "").Overview));
    }

    [Fact]
    public void Queue_regions_neither_begin_on_a_learner_nor_wait_for_its_vote()
    {
        var cluster = Create("xy", "1", "2").Apply(new DemandQueue());
        var state = cluster.Placement.State;
        state.Stores.Values.ToList().ForEach(store => store.Report = store.Report with { HasKafkaAddress = true });
        Assert.Equal(4, QueueScheduler.FindNext(cluster.Queue)?.Regions.Count(
            region => region is { Creator: 1, Members: { Voters: [1], Learners: [2] } }));
        cluster.Region(TestPlacement.Region(RegionNumber.OfQueue(1), keys: null, [1]));
        Assert.Single(QueueRegions.FindReady(state));

        state.Stores[2].IsLearner = false;
        Assert.Empty(QueueRegions.FindReady(state));
        Assert.Single(new ListReadyQueueRegions(Learners: [2]).Read(state));
        Assert.Empty(new ListReadyQueueRegions(Learners: []).Read(state));
    }

    private static string[] Split(string letters) => [.. letters.Select(letter => $"{letter}")];

    private static ulong[] IdsOf(string digits) => [.. digits.Select(digit => (ulong)(digit - '0'))];

    private static SchedulerCase Create(string zones, string voters, string learners, string? keys = "..")
    {
        var cluster = new SchedulerCase().Stores(Split(zones)).Region(new ReportedRegion
        {
            Region = 1,
            Term = 1,
            Version = 1,
            Keys = TestPlacement.Keys(keys),
            Leader = IdsOf(voters)[0],
            Voters = [.. IdsOf(voters).Order()],
            Learners = IdsOf(learners),
        });
        cluster.Placement.State.MarkLearners([(ulong)zones.Length]);
        return cluster;
    }
}
