using Sampan.Guarding;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>Replicas that differ serve only if a majority or an operator has chosen their state.</summary>
[Collection(Simulator.Shared)]
public sealed class DisputeTests(Simulator simulator)
{
    private const string NoMajority = "No state has a majority";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task Three_states_are_refused_until_an_operator_chooses_one(
        bool isOnDisk, bool restarts) => simulator.RunAsync(world =>
    {
        var shop = Found(world, isOnDisk);
        var chosen = shop.Members[1];
        Assert.Contains("no dispute", chosen.Call(store => store.KeepStateAsync(1)));
        Spoil(world, shop, shop.Members[1], shop.Members[2], shop.Members[2]);
        AwaitRefusal(world, shop, shop.Members);
        if (restarts)
        {
            shop.Members.ForEach(member => member.Stop());
            shop.Members.ForEach(member => shop.Start(member, new() { Build = 1 }));
            world.Pass(TimeSpan.FromSeconds(30));
            AwaitRefusal(world, shop, shop.Members);
        }

        Assert.Null(chosen.Call(store => store.KeepStateAsync(1)));
        AwaitHealth(world, shop);
        Assert.Equal([true, false, true], shop.Members.Select(member => TrustOf(member).Facts.CopiedIndex > 0));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_store_that_returns_gives_one_state_the_majority(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = Found(world, isOnDisk);
        var away = shop.Members[2];
        away.Stop(isOrderly: true);
        Spoil(world, shop, shop.Members[1]);
        AwaitRefusal(world, shop, shop.Members[..2]);
        shop.Start(away, new());
        AwaitHealth(world, shop);
        Assert.Equal([false, true, false], shop.Members.Select(member => TrustOf(member).Facts.CopiedIndex > 0));
    });

    private static ShopCluster Found(World world, bool isOnDisk)
    {
        var shop = new ShopCluster(world, 3, isOnDisk);
        new Deployer(world, shop).Found();
        world.Pass(TimeSpan.FromSeconds(30));
        return shop;
    }

    private static ReplicaTrust TrustOf(Instance member) => member.Running!.Guards.Find(new(1))!.Trust;

    private static void Spoil(World world, ShopCluster shop, params Instance[] spoiled)
    {
        Array.ForEach(spoiled, member => world.Repeat("spoil", () => member.Call(shop.ShopOf(member).SpoilAsync)));
        world.Repeat("pay", () => shop.Members[0].Call(store => shop.PayAsync(shop.Members[0], store, amount: -1)));
    }

    private static void AwaitRefusal(World world, ShopCluster shop, List<Instance> members)
    {
        world.Await(() => members.TrueForAll(member => ShopCluster.RefusalOf(member) is not null));
        Assert.All(members, member => Assert.Contains(NoMajority, shop.Check(member)));
    }

    private static void AwaitHealth(World world, ShopCluster shop)
    {
        shop.Members.ForEach(member => world.Repeat("serve", () => shop.Check(member) ?? member.FindUnreadiness()));
        world.Repeat("pay", () => shop.Members[0].Call(store => shop.PayAsync(shop.Members[0], store, amount: -1)));
        world.Pass(TimeSpan.FromMinutes(1));
        Assert.All(shop.Members, member => Assert.Null(shop.Check(member) ?? member.FindUnreadiness()));
    }
}
