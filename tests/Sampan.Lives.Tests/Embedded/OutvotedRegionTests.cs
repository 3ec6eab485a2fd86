using Sampan.Engine;
using Sampan.Lives.Tests.Machines;
using Sampan.Placement;
using Sampan.Regions;
using Sampan.Regions.Machine.State;
using Sampan.Simulation.Network;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>An embedded store repairs a region whose keys differ from those of the majority.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class OutvotedRegionTests(Simulator simulator)
{
    [Fact]
    public Task The_next_start_discards_only_the_region_that_differs() => simulator.RunAsync(world =>
    {
        Instance[] stores =
        [
            .. Enumerable.Range(1, 3).Select(id => new Instance(world, (ulong)id)
            {
                Placement = new(),
                ComparisonInterval = TimeSpan.FromSeconds(10),
            }),
        ];
        world.Ended = () => Array.ForEach(stores, one => one.Kill());
        var settings = new SampanOptions
        {
            DataPath = Application.DataPath,
            Stores = stores.ToDictionary(one => one.Id, one => ListedStores.AddressOf(new(one.Id))),
            Founders = [1, 2, 3],
        };
        Array.ForEach(stores, one => one.Start(settings with { Store = one.Id }, version: 0));
        world.Await(() => Array.TrueForAll(stores, one => one.Running is not null));
        var wrong = stores[1];
        world.Repeat("put", () => wrong.Call(async store => await store.KeyValues().PutAsync("balance", "100")));
        world.Pass(TimeSpan.FromSeconds(1));

        // No other store has the second key, as if its region had only this copy.
        byte[] key = [0, 0, 0, 1, 0, 0, 0, 1, 4, .. "balance"u8];
        byte[] onlyCopy = [.. new RegionKeys(RegionNumber.ToGroup(7)).All.Start.Span, 4, .. "other"u8];
        var batch = new StorageBatch();
        Assert.True(GetRegions().Database.TryRead(key, out var stored));
        batch.Put(key, (byte[])[.. stored.Span[..^1], (byte)'1']);
        batch.Put(onlyCopy, stored.ToArray());
        GetRegions().Database.Write(batch);
        GetRegions().Database.Flush();
        world.Await(AwaitFailureAsync());

        Restart();
        Assert.True(GetRegions().Database.TryRead(onlyCopy, out _));
        world.Repeat("read the repaired key", () => wrong.Call(
            async store => Assert.Equal("100", $"{(await store.KeyValues().GetAsync("balance"))?.Value}")));

        // The repair has removed the mark, so the next start keeps the region.
        GetRegions().Database.Flush();
        Restart();
        Assert.True(GetRegions().Database.TryRead(key, out _));
        Assert.Null(GetRegions().Database.FindRejection(RegionNumber.ToGroup(RegionNumber.First)));
        world.Pass(TimeSpan.FromMinutes(1));
        Assert.False(wrong.Running!.Failure.IsCompleted);

        async Task AwaitFailureAsync() =>
            Assert.Contains("region 1 differs", await wrong.Running!.Failure, StringComparison.Ordinal);

        RegionStore GetRegions() =>
            (RegionStore)wrong.Running!.Host.Find(RegionNumber.ToGroup(RegionNumber.First))!.Shared!;

        void Restart()
        {
            wrong.Kill();
            wrong.Start(settings with { Store = wrong.Id }, version: 0);
            world.Await(() => wrong.Running is not null);
        }
    });
}
