using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>A replica joins from a snapshot, and votes and reports health only when it can serve.</summary>
[Collection(Simulator.Shared)]
public sealed class JoinTests(Simulator simulator)
{
    private static readonly GroupId _group = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_new_member_applies_no_command_from_before_it_has_joined(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var added = shop.Add();
        shop.Start(added, new());

        world.Repeat("add", () => shop.Members[0].Call(store => ShopCluster.AddAsync(store, added)));

        Assert.Null(shop.AwaitService(added));
        Assert.Equal(0, added.Running!.Guards.Find(_group)!.Trust.CommandBytes);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_learner_that_cannot_load_the_state_gets_no_vote(bool isPromotedLater) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk: false, new() { AddsTip = true });
        var (first, added) = (shop.Members[0], shop.Add());
        world.Repeat("tip", () => first.Call(store => shop.ShopOf(first).PayAsync(store, -1, 1, "Card", tip: 5)));
        shop.Start(added, new());
        if (isPromotedLater)
        {
            var change = MembershipChange.AddLearner(new StoreId(added.Id));
            world.Pass(TimeSpan.FromSeconds(2));
            Assert.Null(
                first.Call(store => store.Host.ReplicaOf(_group)!.ChangeMembershipAsync(change, default).AsTask()));
            world.Pass(TimeSpan.FromSeconds(5));
        }

        var failure = first.Call(store => ShopCluster.AddAsync(store, added));

        Assert.Contains("stays a learner", failure);
        Assert.Contains("store 4 cannot serve", failure);
        Assert.Contains("Untipped.Tip", failure);
        Assert.Equal(3, first.Running!.Host.StatusOf(_group)!.Configuration.Voters.Length);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_store_that_has_missed_a_retired_command_takes_a_copy(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var (shop, next) = (Found(world, 3, isOnDisk), new Release { StopsGreeting = true, DropsGreeting = true });
        var (away, others) = (shop.Members[2], shop.Members[..2]);
        away.Stop(isOrderly: true);
        world.Repeat("greet", () => others[0].Call(shop.ShopOf(others[0]).GreetAsync));
        others.ForEach(member => member.Stop(isOrderly: true));

        shop.Members.ForEach(member => shop.Start(member, next));

        Assert.Null(shop.AwaitService(shop.Members));
    });

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(true, 300_000)]
    public Task A_store_that_is_rolled_back_drops_no_value_of_a_missed_command(
        bool isOnDisk, int bytes) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk, new() { AddsTip = true });
        var (away, other) = (shop.Members[2], shop.Members[0]);
        world.Repeat("fill", () => other.Call(store => shop.ShopOf(other).FillAsync(store, bytes)));
        world.Pass(TimeSpan.FromSeconds(2));
        away.Stop(isOrderly: true);
        world.Repeat("tip", () => other.Call(store => shop.ShopOf(other).PayAsync(store, -1, 1, "Card", tip: 5)));
        shop.Start(away, new());
        world.Await(() => away.Running!.Guards.Find(_group)!.Trust.Facts.CopiedIndex > 0
            || ShopCluster.RefusalOf(away) is not null);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_member_that_waits_for_a_copy_lets_the_others_elect_a_leader(
        bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var leader = shop.Members.Single(one => one.Running!.Host.StatusOf(_group)!.IsLeader);
        var (wrong, lagging) = (shop.Members.First(one => one != leader), shop.Members.Last(one => one != leader));
        lagging.Kill(losesPower: false);
        world.Repeat("pay", () => leader.Call(store => shop.PayAsync(leader, store, amount: -1)));
        var index = leader.Running!.Host.StatusOf(_group)!.LastIndex;
        wrong.Running!.Guards.Find(_group)!.Trust.Raise(Guarding.TrustEvent.Found, Guarding.Doubts.Outvoted);

        // The replica asks for a copy before it proposes an entry.
        world.Await(() => leader.Running.Host.StatusOf(_group)!.LastIndex > index);
        leader.Kill();
        shop.Start(lagging, new());

        Assert.Null(shop.AwaitService(lagging, wrong));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_follower_that_cannot_keep_up_is_not_healthy(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, 3, isOnDisk);
        var leader = shop.Members.Single(one => one.Running!.Host.StatusOf(_group)!.IsLeader);
        var follower = shop.Members.First(one => one != leader);
        world.Repeat("become healthy", follower.FindProblem);

        // The store holds back its entries, as it does while it receives a snapshot.
        follower.Running!.Guards.Find(_group)!.Trust.Change(facts => facts with { IsClosing = true });
        world.Repeat("pay", () => leader.Call(store => shop.PayAsync(leader, store, amount: -1)));

        Assert.Contains("is Degraded", follower.FindProblem());
    });

    [Fact]
    public Task A_local_read_after_a_crash_has_what_the_store_has_answered() => simulator.RunAsync(world =>
    {
        var application = Application.In(world);
        new Operator(world, application).Found(members: 3);
        var (first, length) = (application.Members[0], 0);
        Assert.Null(
            first.Call(async store => length = 1 + await store.Group<Journal>(1).ProposeAsync(new Journal.Append(0))));
        application.Members.ForEach(member => member.Kill(losesPower: false));

        application.Start(first);

        world.Repeat("read", () => first.Call(async store =>
        {
            var read = await store.Group<Journal>(1).ReadAsync(state => state.Entries.Count, ReadConsistency.Local);
            Assert.InRange(read, length, int.MaxValue);
        }));
    });

    [Fact]
    public Task A_store_that_is_no_founder_stays_ready_while_a_new_group_is_rolled_out() => simulator.RunAsync(world =>
    {
        var application = Application.In(world);
        var admin = new Operator(world, application);
        admin.Found(members: 3);
        admin.Grow();
        var grown = application.Members[3];
        foreach (var member in application.Members.AsEnumerable().Reverse())
        {
            member.Stop(isOrderly: true);
            member.Start(application.SettingsOf(member), application.Version + 1);
            world.Repeat("become ready", member.FindUnreadiness);
            Assert.Null(grown.FindUnreadiness());
        }

        world.Repeat("read", () => grown.Call(store => store.Group<Journal>(2).ReadAsync(_ => 0).AsTask()));
    });

    private static ShopCluster Found(World world, int stores, bool isOnDisk, Release? release = null)
    {
        var shop = new ShopCluster(world, stores, isOnDisk);
        shop.Members.ForEach(member => shop.Start(member, release ?? new()));
        world.Repeat("pay", () => shop.Members[0].Call(store => shop.PayAsync(shop.Members[0], store, amount: 1)));
        world.Pass(TimeSpan.FromSeconds(10));
        return shop;
    }
}
