using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions;
using Sampan.Regions.Protocol;
using Sampan.Testing;

namespace Sampan.KeyValues.Tests;

public sealed class CountTests
{
    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();
    private readonly KeyValueStore _store;

    public CountTests() => _store = new KeyValueStore(_regions, TimeSpan.FromSeconds(5), _time);

    [Fact]
    public async Task Counts_and_scans_of_keys_cross_regions_and_pages_without_values()
    {
        for (var number = 0; number < 30; number++)
        {
            await _store.PutAsync($"k{number:D2}", new byte[1 << 20], default);
        }

        _regions.Move(0, 1, "k29", end: null);

        Assert.Equal((30, 10), (await _store.CountAsync("k"), await _store.CountAsync("k05", "k15")));
        Assert.Equal(30, await _store.ScanKeysAsync("k").Distinct().CountAsync());
        Assert.InRange(_regions.ReadBytes, 1, 2_000);
    }

    [Theory]
    [InlineData((int)RegionQueryKind.Get)]
    [InlineData((int)RegionQueryKind.Scan)]
    [InlineData((int)RegionQueryKind.Count)]
    public async Task A_key_of_an_idle_region_is_absent_as_soon_as_it_expires(int kind)
    {
        var (query, life) = ((RegionQueryKind)kind, TimeSpan.FromSeconds(1));
        _regions.TimeTicks = _time.GetUtcNow().UtcTicks;
        await _store.PutAsync("a", "1", life);
        Assert.Equal(_time.GetUtcNow() + life, (await _store.GetAsync("a"))?.ExpiresAt);

        Assert.True(await ExistsAfterAsync(life - TimeSpan.FromTicks(1)));
        Assert.False(await ExistsAfterAsync(TimeSpan.FromTicks(1)));

        async Task<bool> ExistsAfterAsync(TimeSpan wait)
        {
            _time.Advance(wait);
            _regions.TimeTicks += wait.Ticks;
            var bytes = query == RegionQueryKind.Get ? RegionFormat.Get("a"u8) : RegionFormat.Scan(query, [], [], 9);
            var read = await ExpiryReads.ReadAsync(
                _regions.Open(TestRegions.Id(0)), bytes, ReadConsistency.Linearizable, _time, default);
            return RegionResult.TryDecode(read.Answer)?.Found is [{ Revision: > 0 } or { Deleted: 1 }];
        }
    }
}
