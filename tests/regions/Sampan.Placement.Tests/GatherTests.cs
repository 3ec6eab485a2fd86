using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;
using Sampan.Placement.Tests.Fixture;

namespace Sampan.Placement.Tests;

/// <summary>Purpose: the leaders of keys are on one store while it has room, and are spread when it is short.</summary>
public sealed class GatherTests
{
    private static readonly StoreUsage _idle = Busy(0.1);

    // Store 1 leads two regions, and store 2 leads the third.
    private readonly SchedulerCase _cluster = new SchedulerCase().Stores("x", "y", "z")
        .Region(TestPlacement.Region(1, "..h", [1, 2, 3], requests: 500))
        .Region(TestPlacement.Region(2, "h..p", [1, 2, 3], requests: 500))
        .Region(TestPlacement.Region(3, "p..", [2, 1, 3], requests: 500));

    [Theory]
    [InlineData(0.1, 0.1, 0.9, 1UL)]
    [InlineData(0.35, 0.2, 0.1, 1UL)]
    [InlineData(0.45, 0.2, 0.1, null)]
    [InlineData(0.74, 0.1, 0.1, null)]
    [InlineData(0.75, 0.1, 0.1, 3UL)]
    [InlineData(0.1, 0.75, 0.1, null)]
    public void The_CPU_time_of_the_leaders_decides(double first, double second, double third, ulong? next) =>
        Assert.Equal(next, NextLeader(_cluster.Measured(Busy(first), Busy(second), Busy(third))));

    [Theory]
    [InlineData(0.1, 0.1, 1UL)]
    [InlineData(0.2, 0.2, null)]
    [InlineData(0.5, 0.0, 3UL)]
    public void The_reads_from_the_disk_add_up(double first, double second, ulong? next) => Assert.Equal(
        next,
        NextLeader(_cluster.Measured(_idle with { DiskShare = first }, _idle with { DiskShare = second }, _idle)));

    [Theory]
    [InlineData(0.2, 0.2, 1UL)]
    [InlineData(0.3, 0.0, null)]
    [InlineData(0.6, 0.0, 3UL)]
    [InlineData(0.6, 0.6, null)]
    public void A_leader_that_waits_for_a_CPU_is_relieved_if_another_store_does_not(
        double first, double others, ulong? next)
    {
        var other = _idle with { CpuWaitShare = others };

        Assert.Equal(next, NextLeader(_cluster.Measured(_idle with { CpuWaitShare = first }, other, other)));
    }

    [Theory]
    [InlineData(0.4, null)]
    [InlineData(0.9, 3UL)]
    public void Regions_with_few_requests_count_too(double share, ulong? next)
    {
        _cluster.Region(TestPlacement.Region(1, "..h", [1, 2, 3], requests: 75))
            .Region(TestPlacement.Region(2, "h..p", [1, 2, 3], requests: 75))
            .Region(TestPlacement.Region(3, "p..", [2, 1, 3], requests: 75));

        Assert.Equal(next, NextLeader(_cluster.Measured(Busy(share), Busy(0.4), _idle)));
    }

    [Fact]
    public void A_window_gathers_no_leader()
    {
        var overview = _cluster.Measured(_idle, _idle, _idle).Overview;

        Assert.Null(BalanceScheduler.FindNext(new RegionWindow(overview, first: 1).Complete(overview)));
    }

    [Fact]
    public void A_sick_disk_gets_no_leader() =>
        Assert.Null(NextLeader(_cluster.Measured(_idle with { IsDiskSick = true }, _idle, _idle)));

    [Fact]
    public void No_leader_moves_while_a_busy_one_is_not_measured()
    {
        Assert.Null(NextLeader(_cluster));
        Assert.Null(NextLeader(_cluster.Measured(_idle)));
    }

    [Fact]
    public void A_leader_stays_in_the_zone_of_its_rule()
    {
        _cluster.Apply(new SetRule(TestPlacement.Rule("p", leaderZone: "y")));

        Assert.Null(NextLeader(_cluster.Measured(_idle, _idle, _idle)));
    }

    [Fact]
    public void The_choice_of_an_administrator_lasts_for_ten_minutes()
    {
        var moved = TestPlacement.Region(3, "p..", [3, 1, 2], requests: 500);
        _cluster.Apply(Decide.For(moved, Goal.OfLeader(3), "it was asked")).Region(moved).Apply(new EndGoal(3, 1));
        _cluster.Measured(_idle, _idle, _idle);

        _cluster.Placement.Time += TimeSpan.FromMinutes(9);
        Assert.Null(NextLeader(_cluster));
        _cluster.Placement.Time += TimeSpan.FromMinutes(1);
        Assert.Equal(1UL, NextLeader(_cluster));
    }

    [Theory]
    [InlineData(59, 500, true)]
    [InlineData(60, 500, false)]
    [InlineData(1, 250, true)]
    [InlineData(1, 249, false)]
    public void A_shortage_is_remembered_for_an_hour_unless_the_load_halves(int minutes, long requests, bool spreads)
    {
        _cluster.Measured(Busy(0.9), _idle, _idle);

        _cluster.Placement.Time += TimeSpan.FromMinutes(minutes);
        _cluster.Region(TestPlacement.Region(1, "..h", [1, 2, 3], requests: requests))
            .Region(TestPlacement.Region(2, "h..p", [3, 1, 2], requests: requests))
            .Region(TestPlacement.Region(3, "p..", [2, 1, 3], requests: requests))
            .Measured(_idle, _idle, _idle);

        Assert.Equal(spreads, _cluster.Overview.SpreadsLeaders);
    }

    private static StoreUsage Busy(double share) => new(share * 4, Cores: 4);

    private static ulong? NextLeader(SchedulerCase cluster) => BalanceScheduler.FindNext(cluster.Overview)?.Goal.Leader;
}
