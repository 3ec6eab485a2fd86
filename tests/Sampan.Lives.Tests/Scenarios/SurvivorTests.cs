using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A recovery keeps what any survivor has, and gives up nothing by itself.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class SurvivorTests(Simulator simulator)
{
    private static GroupId First => RegionNumber.ToGroup(RegionNumber.First);

    [Fact]
    public Task Each_group_continues_from_the_survivor_that_was_not_behind() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts();
        var (survivors, lost) = (admin.Cluster.Members[..2].ToArray(), admin.Cluster.Members[2..]);
        new LostMajority(world, admin).LetLag(survivors.MinBy(one => one.Id)!, survivors);
        lost.ForEach(member => member.Kill());
        world.Heal();
        admin.KeepOnly(survivors);
        var (begun, all) = (world.Now, Administrator.Describe(survivors));
        Assert.Contains("no description is of this", admin.RunRecover(survivors[0], all[1..]).Output);
        Assert.Equal(0, admin.RunRecover(survivors[0], all).Code);

        // The second survivor starts before its command.
        survivors[1].MayFail = true;
        admin.Start(survivors);
        world.Await(() => survivors[1].Exit is not null);
        Assert.Equal(0, admin.RunRecover(survivors[1], all).Code);
        survivors[1].Start();

        Assert.DoesNotContain(admin.CompleteRecovery(begun), loss => !loss.IsOfTotals);
        survivors[0].Kill();
        Assert.Contains("already continues with these survivors", admin.RunRecover(survivors[0], all).Output);
        survivors[0].Start();
        admin.Cluster.AssertServes(survivors);
    });

    [Fact]
    public Task A_split_that_one_survivor_has_missed_loses_no_key() => simulator.RunAsync(world =>
    {
        var (admin, holder, other) = PlaceOnOneOfTwo(world);
        world.CutOff([other.Computer]);
        admin.Cluster.Members.Remove(other);
        admin.Cluster.Do("resume", member => PauseAsync(member, until: null));
        admin.Cluster.ChangeRegion("m");
        world.Await(() => Sites.ListRegions(holder).Count(one => one.Configuration.Voters.Length > 1) == 2);
        admin.Cluster.Do("put", async member => await member.Keys.PutAsync("z", "2"));
        world.Pass(TimeSpan.FromSeconds(1));
        admin.Cluster.Members.ForEach(member => member.Kill());
        world.Heal();

        RecoverBoth(admin, [other, holder]);

        Assert.DoesNotContain(DataLoss.Keys, admin.CompleteRecovery(world.Now));
        Assert.Null(other.Call(async member =>
            Assert.Equal(["1", "2"], (await member.Keys.GetAsync(["a", "z"])).Select(one => $"{one?.Value}"))));
    });

    [Fact]
    public Task Keys_without_a_replica_accept_no_write_until_they_are_given_up() => simulator.RunAsync(world =>
    {
        var (admin, _, other) = PlaceOnOneOfTwo(world);
        admin.Cluster.Members.ForEach(member => member.Kill());
        var begun = world.Now;
        admin.BeginRecovery(other);

        world.Await(() => other.Running?.Core.Regions.Replicas.State.Warnings is [var warning]
            && PlacementWarnings.IsOfRecovery(warning));
        Assert.Contains("after a recovery", other.Call(async member => await member.Keys.PutAsync("a", "2")));
        Assert.Contains("sampan region rescue", admin.Cluster.AwaitProblem("placement"));

        // `sampan status` omits that problem, because it follows from this one.
        admin.Cluster.Do("see the advice", async member => RefusedException.Unless(
            (await member.Core.Cluster.ReadProblemsAsync(default)).Any(one =>
                one.Code is "unavailable" && one.Advice.StartsWith("The recovery waits", StringComparison.Ordinal)),
            "no advice"));

        Assert.Contains(DataLoss.Keys, admin.CompleteRecovery(begun));
        Assert.Null(other.Call(async member => await member.Keys.PutAsync("a", "3")));
    });

    [Fact]
    public Task A_survivor_that_stays_down_can_be_given_up_later() => simulator.RunAsync(world =>
    {
        var (admin, holder, other) = PlaceOnOneOfTwo(world);
        admin.Cluster.Members.ForEach(member => member.Kill());
        admin.KeepOnly([holder, other]);
        Assert.Equal(0, admin.RunRecover(holder, Administrator.Describe(holder, other)).Code);
        holder.Start();
        world.Await(() => holder.Running is not null);
        Assert.NotNull(holder.Call(async member => await member.Keys.PutAsync("a", "2")));

        admin.Recover(holder);

        Assert.Null(holder.Call(async member => Assert.Equal("1", $"{(await member.Keys.GetAsync("a"))?.Value}")));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Removed_members_that_return_after_a_rescue_exit(bool isQueue) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 5).UseAllParts().KeepThreeVoters();
        var region = isQueue ? RegionNumber.ToGroup(RegionNumber.OfQueue(1)) : First;
        admin.Cluster.Do("pause", member => PauseAsync(member, world.Now.AddDays(1)));
        world.Pass(TimeSpan.FromSeconds(5));
        var lost = admin.Cluster.Members.FindAll(member => member.StatusOf(region) is not null)[..2];
        lost.ForEach(member => member.Kill());
        lost.ForEach(admin.Remove);
        admin.Rescue();

        admin.Start(lost);

        world.Await(() => lost.TrueForAll(member => member is { Exit: not null, IsRemoved: true }));
        admin.Cluster.AssertServes(admin.Cluster.Members);
    });

    // Returns a member with a replica of the only region, and one without.
    private static (Administrator Admin, Node Holder, Node Other) PlaceOnOneOfTwo(World world)
    {
        var admin = new Administrator(world).Found(members: 5);
        var cluster = admin.Cluster;
        cluster.Do("put", async member => await member.Keys.PutAsync("a", "1"));
        cluster.Do("put", async member => await member.Keys.PutAsync("z", "1"));
        admin.KeepThreeVoters();
        cluster.Do("pause", member => PauseAsync(member, world.Now.AddDays(1)));
        world.Pass(TimeSpan.FromSeconds(5));
        var holder = cluster.Members.First(member => member.StatusOf(First) is not null);
        cluster.Lead(holder, First);
        return (admin, holder, cluster.Members.First(member => member.StatusOf(First) is null));
    }

    private static void RecoverBoth(Administrator admin, Node[] survivors)
    {
        admin.KeepOnly(survivors);
        var all = Administrator.Describe(survivors);
        Assert.All(survivors, survivor => Assert.Equal(0, admin.RunRecover(survivor, all).Code));
        admin.Start(survivors);
    }

    private static async Task PauseAsync(Clients member, DateTimeOffset? until) =>
        await member.Placement.ProposeAsync(new PauseDecisions(until), term: null, default);
}
