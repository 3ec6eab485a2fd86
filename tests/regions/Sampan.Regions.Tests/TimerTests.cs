using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Regions.Machine.State;

namespace Sampan.Regions.Tests;

[Trait("Level", "Slow")]
public sealed class TimerTests
{
    [Fact]
    public async Task An_expired_key_is_deleted_although_no_client_asks_for_it()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups => groups.AddKeyValues());
        var (store, region) = (cluster.Store(1), RegionNumber.ToGroup(RegionNumber.First));
        await store.KeyValues().PutAsync("a", "1", TimeSpan.FromMilliseconds(1));

        var database = Assert.IsType<RegionStore>(store.Host.Find(region)?.Shared).Database;
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3), store.Host.Time);
        while (database.TryRead(new RegionKeys(region).Key("a"u8), out _))
        {
            await store.KeyValues().GetAsync("b", ReadConsistency.Linearizable, limit.Token);
        }
    }
}
