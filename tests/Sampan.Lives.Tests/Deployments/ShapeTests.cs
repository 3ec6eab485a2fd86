using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Model;
using Sampan.Sessions;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>No store drops a part of a command, whether another store or a client has the later version.</summary>
[Collection(Simulator.Shared)]
public sealed class ShapeTests(Simulator simulator)
{
    private static readonly GroupId _group = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_new_property_is_refused_until_all_members_read_it(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var (shop, next) = (new ShopCluster(world, 3, isOnDisk), new Release { AddsTip = true });
        new Deployer(world, shop).Found();
        var first = shop.Members[0];
        foreach (var member in shop.Members)
        {
            member.Stop(isOrderly: true);
            shop.Start(member, next);
            world.Repeat("pay without a tip", () => Pay(tip: 0));
            if (member != shop.Members[^1])
            {
                Assert.Contains("\"pay\", which cannot read $.Service.Tip", Pay(tip: 5));
            }
        }

        world.Repeat("pay with a tip", () => Pay(tip: 5));

        string? Pay(int tip) => first.Call(store => shop.ShopOf(first).PayAsync(store, -1, -1, "Card", tip));
    });

    [Theory]
    [InlineData(0, null)]
    [InlineData(5, "cannot read $.Later")]
    public Task A_property_of_a_later_client_never_reaches_the_log(int later, string? refusal) =>
        simulator.RunAsync(world =>
        {
            var application = Application.In(world);
            new Operator(world, application).Found(members: 1);
            var instance = application.Members[0];
            var commands = new CommandSet<Journal>().Command<LaterAppend>("append");

            var failure = instance.Call(store => new CommandClient<Journal>(
                    commands, store.Find(_group)!.ChannelTo(_group, store.Host), TimeSpan.FromSeconds(5), store.Time)
                .ProposeAsync(new LaterAppend(0, later), term: null, default).AsTask());

            Assert.Contains(refusal ?? "accepted", failure ?? "accepted");
            var files = instance.Computer.Files;
            var folder = $"{Application.DataPath}/log";
            byte[] log = [.. files.List(folder).SelectMany(name => files.Peek($"{folder}/{name}"))];
            Assert.True(log.AsSpan().IndexOf("Number"u8) >= 0 && log.AsSpan().IndexOf("Later"u8) < 0);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_log_line_of_a_failed_command_has_its_stack_trace(bool isOnDisk) => simulator.RunAsync(world =>
    {
        var shop = new ShopCluster(world, 1, isOnDisk);
        new Deployer(world, shop).Found();

        Assert.NotNull(shop.Members[0].Call(shop.ShopOf(shop.Members[0]).TripAsync));

        world.Await(() => world.Trace.Any(line => line.Contains("is stopped") && line.Contains("Trip.Apply(")));
    });

    private sealed record LaterAppend(int Number, int Later) : ICommand<Journal, int>
    {
        public int Apply(Journal state, CommandContext context) =>
            throw new InvalidOperationException("Only the client has this type. The store applies its own version.");
    }
}
