using System.Text;
using Sampan.Health;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>A store whose state is wrong does no harm, and one whose state is right keeps it.</summary>
[Collection(Simulator.Shared)]
public sealed class RepairTests(Simulator simulator)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_store_without_a_majority_saves_its_copy_only_on_request(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var last = shop.Members.Single(Leads);
        Assert.All(shop.Members, member => Assert.Null(member.Call(store => store.SaveAsync(1, "/current"))));

        shop.Members.Where(member => member != last).ToList().ForEach(member => member.Kill());

        Assert.Contains("pass ReadConsistency.Local", last.Call(store => store.SaveAsync(1, "/old")));
        Assert.Null(last.Call(store => store.SaveAsync(1, "/old", ReadConsistency.Local)));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_outvoted_leader_stops_at_once_and_takes_the_state_of_the_majority(
        bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var wrong = shop.Members.Single(Leads);
        Spoil(world, shop, wrong);
        world.Await(() => wrong.Running!.Guards.Find(new(1))!.Trust.Now.Trust.IsWrong);

        var (text, isUnready) = wrong.Running!.Guards.Problems.Single();
        Assert.True(isUnready && text.Contains("differs from that of store", StringComparison.Ordinal), text);
        Assert.Contains(
            "differs from that of store", wrong.Call(store => store.SaveAsync(1, "/saved", ReadConsistency.Local)));
        world.Await(() => WasRepaired(wrong));
        Assert.False(Leads(wrong));
        Assert.Null(shop.Check(wrong));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_store_that_differs_again_stays_available_but_is_not_ready(
        bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var wrong = shop.Members[0];
        Spoil(world, shop, wrong);
        world.Await(() => WasRepaired(wrong));
        world.Pass(TimeSpan.FromSeconds(30));

        Spoil(world, shop, wrong);
        world.Await(
            () => wrong.Running!.Guards.Problems.Any(one => one.IsUnready && one.Text.Contains("serves again")));

        Assert.Null(shop.Check(wrong));
        Assert.Contains("is Degraded", wrong.FindProblem());
    });

    [Fact]
    public Task A_copy_of_a_wrong_store_does_not_outvote_the_right_one() => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk: false);
        var wrong = shop.Members.Single(Leads);
        var (right, copy) = (shop.Members.First(one => one != wrong), shop.Members.Last(one => one != wrong));
        copy.Kill();
        Spoil(world, shop, wrong);
        for (var i = 0; i < 3; i++)
        {
            Pay(world, shop, wrong, times: 1100);
            Assert.Null(wrong.Call(store => store.Host.ReplicaOf(new(1))!.TakeSnapshotAsync(default).AsTask()));
        }

        shop.Start(copy, new());
        world.Await(() => copy.Running!.Guards.Find(new(1))!.Trust.Facts.CopiedIndex > 0);
        Pay(world, shop, wrong, times: 1);
        world.Pass(TimeSpan.FromSeconds(60));

        Assert.False(WasRepaired(right));
        Assert.Contains("No state has a majority", right.FindProblem());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_single_store_refuses_other_results_until_the_operator_accepts_them(
        bool isOnDisk) => simulator.RunAsync(world =>
    {
        var (shop, next) = (Found(world, 1, isOnDisk), new Release(RaisesFee: true));
        var only = shop.Members[0];
        Pay(world, shop, only, times: 1, amount: 50);
        only.Kill(losesPower: false);

        shop.Start(only, next);
        var refusal = shop.AwaitService(only);
        Assert.Contains(shop.IsOnDisk ? "other results of \"pay\"" : "another state at $.Balance", refusal);
        Assert.Contains("is Unhealthy", only.FindProblem());

        only.Stop(isOrderly: true);
        shop.Start(only, next, accepted: refusal![^9..^1]);
        Assert.Null(only.Call(async store => Assert.Equal(-456, (await shop.ShopOf(only).ReadAsync(store)).Balance)));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_store_that_has_missed_a_rollback_contradicts_no_answer(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var (away, others) = (shop.Members[2], shop.Members[..2]);
        away.Stop(isOrderly: true);
        foreach (var release in (Release[])[new(RaisesFee: true), new()])
        {
            others.ForEach(member => member.Stop(isOrderly: true));
            others.ForEach(member => shop.Start(member, release));
            world.Repeat("pay", () => others[0].Call(store => shop.PayAsync(others[0], store, amount: -1)));
            Assert.Null(shop.AwaitService(others));
        }

        shop.Start(away, new());

        Assert.Null(shop.AwaitService(away));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public Task A_new_version_refuses_what_only_a_lost_store_can_tell(
        bool isOnDisk, bool isRecorded) => simulator.RunAsync(world =>
    {
        var (shop, next) = (Found(world, 3, isOnDisk), new Release(RaisesFee: true));
        shop.Members.ForEach(member => member.Stop(isOrderly: true));
        shop.Members.ForEach(member => shop.Start(member, new()));
        world.Repeat("fill", () => shop.Members[0].Call(store => shop.ShopOf(shop.Members[0]).FillAsync(store, 1)));
        world.Pass(TimeSpan.FromSeconds(10));
        var leader = shop.Members.Single(Leads);
        Pay(world, shop, leader, times: 1, amount: -1);
        world.Pass(TimeSpan.FromSeconds(isRecorded ? 1 : 0));
        shop.Members.ForEach(member => member.Kill(losesPower: false));

        var others = shop.Members.Except([leader]).ToList();
        others.ForEach(member => shop.Start(member, next));

        Assert.Contains("AcceptChanges", shop.AwaitService(others));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_doubt_about_initial_values_does_not_hide_that_of_a_crash(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = new ShopCluster(world, 3, isOnDisk);
        shop.Members.ForEach(member => shop.Start(member, new()));
        world.Pass(TimeSpan.FromSeconds(10));
        var leader = shop.Members.Single(Leads);
        var others = shop.Members.Except([leader]).ToList();

        // The first command follows the opening of its session. The others crash before they learn of its commit.
        var index = leader.Running!.Host.StatusOf(new(1))!.LastIndex + 2;
        var payment = shop.PayAsync(leader, leader.Running, amount: -1);
        world.Await(() => leader.Running.Host.StatusOf(new(1))!.CommitIndex >= index);
        others.ForEach(member => member.Kill(losesPower: false));
        world.Await(payment);
        leader.Kill(losesPower: false);

        others.ForEach(member => shop.Start(member, new(RaisesFee: true)));

        Assert.Contains("AcceptChanges", shop.AwaitService(others));
    });

    /// <summary>Version 0.4 asks these questions before it writes enums as names, and before a command ID.</summary>
    [Fact]
    public Task A_store_says_that_it_reads_names_of_enums_and_command_IDs() => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk: false);

        Assert.Null(shop.Members[0].Call(async store =>
        {
            var digest = await store.Host.Questions.AskAsync([2], Question.Digest, [], default);
            var features = await store.Host.Questions.AskAsync([2], Question.Features, [], default);
            Assert.NotEmpty(digest[2]);
            Assert.Contains("command-ids", Encoding.UTF8.GetString(features[2]).Split(','));
        }));
    });

    [Theory]
    [InlineData(1, "stop")]
    [InlineData(3, "stop")]
    [InlineData(3, "crash")]
    [InlineData(3, "wipe")]
    public Task A_group_without_commands_keeps_its_initial_values(int stores, string end) => simulator.RunAsync(world =>
    {
        var (shop, next) = (new ShopCluster(world, stores, isOnDisk: false), new Release(LowersOverdraft: true));
        shop.Members.ForEach(member => shop.Start(member, new()));
        world.Pass(TimeSpan.FromSeconds(10));
        var upgraded = shop.Members[0];
        upgraded.Stop(isOrderly: end is "stop", losesPower: false);
        if (end is "wipe")
        {
            upgraded.Computer.Wipe();
        }

        shop.Start(upgraded, next);
        if (end is "wipe")
        {
            world.Repeat("readmit", () => shop.Members[1].Call(store => store.ReadmitAsync(upgraded.Id)));
            world.Pass(TimeSpan.FromSeconds(1));
        }

        var overdraft = 0;
        world.Repeat(
            "read",
            () => upgraded.Call(async store => (overdraft, _, _) = await shop.ShopOf(upgraded).ReadAsync(store)));
        Assert.Equal(500, overdraft);
    });

    private static ShopCluster Found(World world, int stores, bool isOnDisk)
    {
        var shop = new ShopCluster(world, stores, isOnDisk);
        new Deployer(world, shop).Found();
        world.Pass(TimeSpan.FromSeconds(10));
        return shop;
    }

    private static bool Leads(Instance member) => member.Running?.Host.StatusOf(new(1))?.IsLeader == true;

    private static bool WasRepaired(Instance member) => member.Running!.Guards.Find(new(1))!.WasRepaired;

    private static void Spoil(World world, ShopCluster shop, Instance member)
    {
        Assert.Null(member.Call(shop.ShopOf(member).SpoilAsync));
        Pay(world, shop, member, times: 1);
    }

    private static void Pay(World world, ShopCluster shop, Instance member, int times, int amount = 1000) =>
        world.Repeat("pay", () => member.Call(
            store => Task.WhenAll(Enumerable.Range(0, times).Select(_ => shop.PayAsync(member, store, amount)))));
}
