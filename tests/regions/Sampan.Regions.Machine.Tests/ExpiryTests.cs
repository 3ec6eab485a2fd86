using Sampan.Base;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

public sealed class ExpiryTests
{
    private readonly TestRegion _region = new(1, hasAllKeys: true);

    [Fact]
    public void An_expired_key_is_absent_for_all_requests_before_it_is_deleted()
    {
        var revision = _region.Write(Put("a", 10), Put("b", 10), Put("c", 10), Put("d", 11)).Revision;
        Advance(_region, 10);

        Assert.Null(_region.Get("a"));
        Assert.Single(_region.Read(RegionFormat.ScanBack([], [], 9)).Found);
        Assert.Equal(RegionStatus.ConditionFailed, _region.Write(Put("a", 0).IfRevision(revision)).Status);
        Assert.Equal(1, _region.Write(WriteOperation.DeleteRange(Bytes("c"), default)).Found[0].Deleted);
        _region.Write(Put("a", 0).IfAbsent(), WriteOperation.Add(Bytes("b"), 1));
        Advance(_region, 100, keysMax: 9);
        Assert.Equal(("7", "1"), (_region.Get("a"), _region.Get("b")));
    }

    [Fact]
    public void A_put_removes_the_time_to_live_and_an_addition_keeps_it()
    {
        _region.Write(Put("a", 10), Put("b", 10), Put("c", 10));
        _region.Write(Put("a", 0), WriteOperation.Add(Bytes("b"), 1), Put("c", 20));
        Advance(_region, 10, keysMax: 9);

        Assert.Equal(("7", null, "7"), (_region.Get("a"), _region.Get("b"), _region.Get("c")));
    }

    [Fact]
    public void Renewals_need_no_space_and_all_space_returns()
    {
        _region.Write([.. Enumerable.Range(1, 50).Select(life => Put($"k{life % 5}", life))]);
        Assert.Equal(2 * 5, CountStored(_region));

        Advance(_region, 50, keysMax: 3);
        Assert.Equal(2 * 2, CountStored(_region));
        Advance(_region, 0, keysMax: 3);
        Assert.Equal((0, 0), (CountStored(_region), _region.Machine.Deadlines.ExpiryTicks));
    }

    [Fact]
    public void Expiry_survives_a_move_to_an_earlier_time_and_a_snapshot()
    {
        var (target, copy) = (new TestRegion(2), new TestRegion(2));
        _region.Write(Put("x", 10), Put("y", 20), Put("z", 30));
        Advance(_region, 10);
        _region.MoveTo(target, "m", end: null);
        Assert.Equal((null, "7"), (target.Get("x"), target.Get("y")));

        Advance(target, 20);
        using var snapshot = MemorySnapshot.Of(target.Machine);
        copy.Machine.Install(snapshot);
        Assert.Equal((null, "7"), (copy.Get("y"), copy.Get("z")));
        Advance(copy, 30, keysMax: 9);
        Assert.Equal(0, CountStored(copy));
    }

    private static WriteOperation Put(string key, long life) =>
        WriteOperation.Put(Bytes(key), Bytes("7")) with { LifeMilliseconds = life };

    private static void Advance(TestRegion region, long milliseconds, int keysMax = 0)
    {
        region.TimeTicks += milliseconds * TimeSpan.TicksPerMillisecond;
        region.Apply(KeyExpiry.Encode(keysMax));
    }

    // Counts the keys and the entries of the index.
    private static int CountStored(TestRegion region)
    {
        var (keys, count) = (new RegionKeys(region.Id), 0);
        using var view = region.Storage.Freeze();
        using var cursor = view.Scan(KeyRange.Between(keys.Key([]), keys.All.End));
        while (cursor.Next())
        {
            count++;
        }

        return count;
    }
}
