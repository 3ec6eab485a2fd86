using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>The wrong clock of a minority expires nothing, and operators see wrong clocks.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Nightly"), Trait("Part", "seeds")]
public sealed class ClockTests(Simulator simulator)
{
    [Theory]
    [InlineData(8, 0, false)]
    [InlineData(-8, 0, true)]
    [InlineData(-8, 8, false)]
    public Task A_start_with_one_wrong_clock_of_two_expires_nothing(int errorHours, int stopHours, bool acceptsAll) =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world).Found(members: 3).UseAllParts();
            var cluster = admin.Cluster;
            admin.StopAll();
            world.Skip(TimeSpan.FromHours(stopHours));
            cluster.Loads.ForEach(load => load.Forget(all: stopHours > 0));

            cluster.Members[0].Computer.ClockError = TimeSpan.FromHours(errorHours);
            admin.Start(cluster.Members[..2]);
            world.Pass(TimeSpan.FromSeconds(20));

            cluster.AwaitProblem("clock");
            Assert.Null(cluster.Members[1].Call(async member => await member.Keys.PutAsync("lasting", "1")));
            Assert.Equal(acceptsAll, cluster.Members[1].Call(cluster.Transfers.WriteAsync) is null);
            Assert.Equal(acceptsAll, cluster.Members[1].Call(cluster.Messages.WriteAsync) is null);
            cluster.Members[2].Start();
            world.Pass(TimeSpan.FromSeconds(20));
            cluster.AssertServes(cluster.Members);
        });

    [Fact]
    public Task The_clock_of_a_learner_blocks_no_write() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 1).UseAllParts();
        var (cluster, voter) = (admin.Cluster, admin.Cluster.Members[0]);
        var learner = admin.Add(cluster.CreateNode(), isLearner: true);
        world.Pass(TimeSpan.FromSeconds(20));
        Array.ForEach([voter, learner], node => node.Stop());

        learner.Computer.ClockError = TimeSpan.FromDays(-30);
        admin.Start([learner, voter]);
        world.Pass(TimeSpan.FromSeconds(20));

        Assert.Null(voter.Call(cluster.Transfers.WriteAsync) ?? voter.Call(cluster.Messages.WriteAsync));
    });

    [Fact]
    public Task A_stopped_learner_does_not_count_against_the_majority_of_clocks() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3).UseAllParts();
        var cluster = admin.Cluster;
        var learner = admin.Add(cluster.CreateNode(), isLearner: true);
        world.Pass(TimeSpan.FromSeconds(20));
        learner.Stop();
        admin.StopAll();

        cluster.Members[0].Computer.ClockError = TimeSpan.FromHours(8);
        admin.Start(cluster.Members);

        cluster.AssertServes(cluster.Members);
    });

    [Fact]
    public Task Only_the_clocks_of_a_majority_expire_keys() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).Cluster;
        cluster.Do("put", async member => await member.Keys.PutAsync("session", "1", TimeSpan.FromDays(1)));
        var region = RegionNumber.ToGroup(RegionNumber.First);

        Shift([cluster.Members.Single(one => one.Running!.Core.Host.StatusOf(region)?.IsLeader == true)], days: 2);
        cluster.Do("put", async member => await member.Keys.PutAsync("other", "1"));
        cluster.AwaitProblem("clock");
        cluster.Do("get", async member => Assert.NotNull(await member.Keys.GetAsync("session")));

        Shift(cluster.Members, days: 2);
        cluster.AwaitProblem("clock_jumped");
        cluster.Do("get", async member => Assert.Null(await member.Keys.GetAsync("session")));

        Shift(cluster.Members, days: 0);
        cluster.AwaitProblem("expiry_paused");

        void Shift(List<Node> nodes, int days)
        {
            nodes.ForEach(node => node.Computer.ClockError = TimeSpan.FromDays(days));
            world.Pass(TimeSpan.FromSeconds(2));
        }
    });

    // Each start draws another origin for the monotonic clock, as a reboot does.
    [Fact]
    public Task A_leader_notices_the_loss_of_its_majority_after_a_reboot() => simulator.RunAsync(world =>
    {
        var cluster = new Administrator(world).Found(members: 3).UseAllParts().Cluster;
        var node = cluster.Members[0];
        for (var i = 0; i < 6; i++)
        {
            node.Kill();
            node.Start();
            world.Repeat(
                "lead all groups", () => node.Call(member => Task.WhenAll(member.Core.Host.Groups.List().Select(
                group => group.TransferLeadershipAsync(group.Status.Replica, default).AsTask()))));
            world.Pass(TimeSpan.FromSeconds(10));

            world.CutOff([node.Computer]);
            world.Pass(TimeSpan.FromSeconds(5));

            Assert.DoesNotContain(node.Running!.Core.Host.Groups.List(), group => group.Status.IsLeader);
            world.Heal();
            cluster.AwaitNoProblem();
        }
    });
}
