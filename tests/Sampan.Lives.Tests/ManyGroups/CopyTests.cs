using Sampan.Io;
using Sampan.Lives.Tests.Embedded;
using Sampan.Lives.Tests.Machines;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.ManyGroups;

/// <summary>A copy of an embedded store does not take the place of the original, but a store can move.</summary>
[Collection(Simulator.Shared)]
public sealed class CopyTests(Simulator simulator)
{
    [Theory]
    [InlineData(11, 12)]
    [InlineData(0, 0)]
    public Task A_copy_is_refused_while_the_original_is_down(ulong first, ulong second) => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        fleet[3].Stop(isOrderly: true);
        fleet[13].Computer.CopyDisk(fleet[3].Computer);

        var refusal = Assert.Throws<SampanException>(() => Start(fleet, id: 3, [first, second, 13]));

        Assert.Contains("store 3 at store-3:1", refusal.Message);
        Assert.Contains("address store-13:1", refusal.Message);
    });

    [Fact]
    public Task The_stores_move_one_after_the_other() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        ulong[] computers = [1, 2, 3];
        for (var id = 1UL; id <= 3; id++)
        {
            fleet[id].Stop(isOrderly: true);
            fleet[10 + id].Computer.CopyDisk(fleet[id].Computer);
            computers[id - 1] = 10 + id;
            fleet.Running.ToList().ForEach(store => store.SetStores(AddressesOf(computers)));
            Start(fleet, id, computers);
            Assert.Equal((int)id, fleet.Append(10 + id, group: 1));
        }
    });

    [Fact]
    public Task All_stores_move_at_once_after_an_announcement() => simulator.RunAsync(world =>
    {
        var fleet = Found(world);
        for (var id = 1UL; id <= 3; id++)
        {
            fleet[id].Kill();
            fleet[10 + id].Computer.CopyDisk(fleet[id].Computer);
            using var file = fleet[10 + id].Computer.Files.Open("/store/new-address", FileOpenMode.CreateNew);
            file.Write(0, System.Text.Encoding.UTF8.GetBytes($"store-{10 + id}:1\n"));
        }

        Array.ForEach<ulong>([1, 2, 3], id => Start(fleet, id, [11, 12, 13]));

        Assert.Equal(1, fleet.Append(11, group: 1));
    });

    private static Fleet Found(World world)
    {
        var fleet = new Fleet(world, founders: 3, version: 1);
        fleet.Append(3, group: 1);
        return fleet;
    }

    // The computers are those of the stores 1 to 3. The settings omit a store with the computer 0.
    private static Dictionary<ulong, string> AddressesOf(ulong[] computers) => computers.Index()
        .Where(one => one.Item > 0)
        .ToDictionary(one => (ulong)one.Index + 1, one => ListedStores.AddressOf(new(one.Item)));

    private static void Start(Fleet fleet, ulong id, ulong[] computers) =>
        fleet[computers[id - 1]].Start(fleet.SettingsOf(id) with { Stores = AddressesOf(computers) }, fleet.Declare());
}
