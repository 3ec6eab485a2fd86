using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Placement;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>The wrong clock of a minority expires nothing, and operators see wrong clocks.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class ClockTests(Simulator simulator)
{
    [Theory]
    [InlineData(8)]
    [InlineData(-8)]
    public Task Two_members_agree_on_a_safe_time_if_one_starts_with_a_wrong_clock(int hours) =>
        simulator.RunAsync(world =>
        {
            var admin = new Administrator(world).Found(members: 3).UseAllParts();
            var started = admin.Cluster.Members[..2];
            admin.StopAll();

            started[0].Computer.ClockError = TimeSpan.FromHours(hours);
            admin.Start(started);

            admin.Cluster.AssertServes(started);
            admin.Cluster.AwaitProblem("clock");
            Assert.All(
                started, one => Assert.Equal(world.Now, one.Running!.Core.Time.GetUtcNow(), TimeSpan.FromSeconds(1)));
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
            world.Repeat("lead all groups", () => node.Call(member => Task.WhenAll(member.Core.Directory.List().Select(
                group => group.TransferLeadershipAsync(group.Status.Replica, default).AsTask()))));
            world.Pass(TimeSpan.FromSeconds(10));

            world.CutOff([node.Computer]);
            world.Pass(TimeSpan.FromSeconds(5));

            Assert.DoesNotContain(node.Running!.Core.Directory.List(), group => group.Status.IsLeader);
            world.Heal();
            cluster.AwaitNoProblem();
        }
    });
}
