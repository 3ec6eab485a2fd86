using Sampan.Lives.Tests.Loads;
using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;
using Sampan.Protocol.Etcd;
using Sampan.Regions.Recovery;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A recovery keeps whole writes across regions, or says that totals can be wrong.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class SecondSiteTests(Simulator simulator)
{
    [Theory]
    [InlineData("link")]
    [InlineData("restart")]
    [InlineData("snapshots")]
    [InlineData("split")]
    public Task A_learner_that_lags_has_whole_transfers(string interruption) => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var (voter, learner) = (admin.Cluster.Members[0], sites.AddLearner());
        var behind = Sites.ListRegions(learner).ToDictionary(region => region.Group, region => region.LastIndex);
        sites.Interrupt(learner, restarts: interruption is "restart");

        // The second region needs longer to catch up.
        for (var i = 0; i < 30; i++)
        {
            admin.Cluster.Do("put a value", async member => await member.Keys.PutAsync($"z{i}", new byte[12_000]));
        }

        sites.Transfer(20);
        if (interruption is "split")
        {
            Change(admin, region: 1, Goal.OfSplit(0, Transfers.Accounts[2].Memory.ToArray()));
        }

        while (interruption is "snapshots"
            && Sites.ListRegions(voter).Any(one => one.FirstIndex <= behind[one.Group] + 1))
        {
            sites.Transfer(3);
            admin.Cluster.Do("compact the logs", member => Task.WhenAll(behind.Keys.Select(
                region => member.Core.Host.ReplicaOf(region)!.TakeSnapshotAsync(default).AsTask())));
        }

        sites.CatchUpInPart(learner);

        var output = sites.Recover(learner);

        admin.Cluster.AssertServes([learner]);
        Assert.Matches(@"continues from its recovery point of 2027-\S+, \d+ s ago", output.ReplaceLineEndings(" "));
        admin.Cluster.Do("read the history", async member => Assert.Contains(
            await Administrator.ReadHistoryAsync(member), one => one.Text.Contains("point of 2027-01-01 00:0")));
    });

    [Fact]
    public Task A_learner_that_has_caught_up_loses_nothing() => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var learner = sites.AddLearner();
        sites.Transfer(5);
        sites.AwaitCaughtUp(learner);

        sites.Recover(learner);

        admin.Cluster.AssertServes([learner]);
    });

    [Fact]
    public Task A_learner_that_has_caught_up_keeps_its_point_without_its_log() => simulator.RunAsync(world =>
    {
        var (_, sites) = Found(world);
        var learner = sites.AddLearner();
        sites.Transfer(5);

        sites.AwaitCaughtUp(learner);

        // A snapshot can replace the log at any time, and then the power can fail.
        var point = learner.Running!.Core.Regions.Undo.FindLatest()!;
        var afterCrashes = Enumerable.Range(0, 20).Select(_ => learner.Computer.Database.Crash(world.Random.Fork()));
        Assert.All(afterCrashes, disk => Assert.All(
            point.Marks, mark => Assert.True(disk.TryRead(mark.KeyOf(RegionMark.Marks), out var _))));
    });

    [Fact]
    public Task A_member_that_joins_during_the_recovery_leaves_it_to_the_learner() => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var learner = sites.AddLearner();
        sites.Interrupt(learner, restarts: false);
        admin.Cluster.Members[0].Kill();
        world.Heal();
        admin.BeginRecovery(learner);
        var joined = admin.Add(admin.Cluster.CreateNode());

        admin.Cluster.AwaitMembers(RegionNumber.Placement, [learner, joined]);
        Assert.Equal(0UL, learner.Running!.Core.Regions.Replicas.State.RecoveryGeneration);
        admin.Cluster.Lead(joined, RegionNumber.Placement);

        admin.Cluster.AssertServes([joined]);
        admin.Cluster.Do("read the history", async member =>
            Assert.DoesNotContain(DataLoss.Totals, (await Administrator.ReadHistoryAsync(member)).Select(DataLoss.Of)));
    });

    [Theory]
    [InlineData("stall")]
    [InlineData("merge")]
    [InlineData("rule")]
    public Task A_learner_without_a_lag_keeps_all_but_the_last_seconds(string before) => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var (voter, learner) = (admin.Cluster.Members[0], sites.AddLearner());
        Work(seconds: 3);
        switch (before)
        {
            case "stall":
                voter.Computer.Hang(TimeSpan.FromSeconds(4));
                break;
            case "merge":
                Change(admin, region: 1, Goal.OfMerge(2));
                break;
            default:
                var rule = new KeyRule("zz-cache/") { Voters = 1, VoterZones = ["east"], Learners = 0 };
                admin.Cluster.Do("exclude a prefix", member => member.Keys.SetRuleAsync(rule));
                break;
        }

        Work(seconds: 25);
        admin.Cluster.Do("put", async member => await member.Keys.PutAsync("late", "1"));
        Work(seconds: 4);
        voter.Kill();
        admin.Recover(learner);

        Assert.Null(learner.Call(async member => Assert.NotNull(await member.Keys.GetAsync("late"))));
        admin.Cluster.Transfers.Total = 0;
        admin.Cluster.AssertServes([learner]);

        void Work(int seconds)
        {
            for (var i = 0; i < 4 * seconds; i++)
            {
                sites.Transfer(1);
                world.Pass(TimeSpan.FromSeconds(0.25));
            }
        }
    });

    [Fact]
    public Task A_learner_reports_a_point_that_it_cannot_renew() => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var learner = sites.AddLearner();
        learner.Running!.Core.Regions.Undo.IsOn = false;

        sites.Transfer(5);

        Assert.Matches("would discard the writes of keys after 2027", admin.Cluster.AwaitProblem("recovery_point_old"));
    });

    [Fact]
    public Task A_promoted_learner_keeps_its_last_writes_and_warns_of_totals() => simulator.RunAsync(world =>
    {
        var (admin, sites) = Found(world);
        var learner = sites.AddLearner();
        admin.Promote(learner);
        admin.Cluster.AwaitNoProblem();
        world.Pass(TimeSpan.FromSeconds(2));
        sites.Transfer(5);
        admin.Cluster.Transfers.MarkSafe();
        world.Pass(TimeSpan.FromSeconds(1));
        admin.Cluster.Members[0].Kill();

        var output = admin.Recover(learner);

        admin.Cluster.AssertServes([learner]);
        Assert.Contains("totals can be wrong", output.ReplaceLineEndings(" "), StringComparison.Ordinal);
        admin.Cluster.Do("see the alarm", async member =>
        {
            var all = new RangeRequest { Key = EtcdKeys.KeyOf("/sampan/"), RangeEnd = EtcdKeys.KeyOf("/sampan0") };
            var records = (await member.EtcdAsync<RangeResponse>(all)).Kvs
                .Select(pair => pair.Key.ToStringUtf8() + pair.Value.ToStringUtf8());
            RefusedException.Unless(
                records.Any(one => one.Contains("cluster.loss") && one.Contains("totals can be wrong")), "no alarm");
        });
    });

    // Accounts 5 to 9 and the receipts are in region 2.
    private static (Administrator Admin, Sites Sites) Found(World world)
    {
        var admin = new Administrator(world);
        admin.Cluster.Flags["zone"] = "east";
        admin.Found(members: 1).Cluster.Flags["zone"] = "west";
        admin.Cluster.Loads.RemoveAll(load => load is not (EtcdKeys or Transfers));
        var sites = new Sites(world, admin);
        sites.Transfer(1);
        Change(admin, region: 1, Goal.OfSplit(0, Transfers.Accounts[5].Memory.ToArray()));
        sites.Transfer(5);
        admin.Cluster.AssertServes(admin.Cluster.Members);
        return (admin, sites);
    }

    private static void Change(Administrator admin, ulong region, Goal goal) => admin.Cluster.Do(
        "change a region",
        async member =>
        {
            var all = await member.Placement.ReadAsync(new ListRegions(), ReadConsistency.Linearizable, default);
            var report = Array.Find(all, one => one.Region == region)?.Report ?? throw new RefusedException("unknown");
            await Administrator.DecideAsync(member, Decide.For(report, goal, "the test requested it"));
        });
}
