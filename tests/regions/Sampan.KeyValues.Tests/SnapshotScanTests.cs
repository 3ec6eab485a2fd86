using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a snapshot shows one point in time or fails, and delays writers only while it begins.</summary>
public sealed class SnapshotScanTests
{
    private const ReadConsistency Snapshot = ReadConsistency.Snapshot;

    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    private bool HasViews => Array.Exists(Three.Regions.Deadlines, region => region.Rows.ViewTicks > 0);

    [Theory]
    [InlineData("", false, 900)]
    [InlineData("", true, 900)]
    [InlineData("r", false, 300)]
    public async Task All_pages_show_the_beginning_while_keys_change_and_move(string prefix, bool isBack, int count)
    {
        var keys = await FillAsync();
        var store = Three.Store;
        var seen = new List<string>();

        await foreach (var one in isBack ? store.ScanBackAsync(prefix, Snapshot) : store.ScanAsync(prefix, Snapshot))
        {
            seen.Add($"{one.Key}={one.Value}");
            if (seen.Count == 1)
            {
                await store.WriteAsync([.. keys.Select((key, i) => i % 2 == 0 ? Delete(key) : Put(key + "+", "2"))]);
                Three.Regions.Move(2, 3, "r2", end: null);
            }
        }

        var expected = keys[^count..].Select(key => $"{key}=1");
        Assert.Equal(isBack ? expected.Reverse() : expected, seen);
        Assert.False(HasViews);
    }

    [Fact]
    public async Task Keys_counts_and_gets_can_be_snapshots()
    {
        var keys = await FillAsync();

        Assert.Equal(900, await Three.Store.CountAsync("", Snapshot));
        Assert.Equal(0, await Three.Store.CountAsync("z", "a", Snapshot));
        Assert.Equal(keys[300..], await Three.Store.ScanKeysAsync("h", "", Snapshot).Select(Text).ToArrayAsync());
        Assert.Equal("1", $"{(await Three.Store.GetAsync(keys[0], Snapshot))?.Value}");

        // Two separate gets would see only the second half of this write.
        Three.Regions.AfterRead = () => _ = Three.NewStore().WriteAsync(Put("b", "2"), Put("y", "2")).AsTask();
        var both = await Three.Store.GetAsync(["b", "y"], Snapshot);
        Assert.Equal(both[0]?.Value, both[1]?.Value);

        static string Text(Bytes key) => $"{key}";
    }

    [Fact]
    public async Task Snapshot_waits_for_a_committed_write()
    {
        var resolving = Three.Delay(TransactionStepKind.Resolve);
        await Three.NewStore().WriteAsync(Put("a", "1"), Put("y", "1"));

        var counting = Three.Store.CountAsync("", Snapshot).AsTask();
        Three.Step(20);
        resolving.SetResult();
        Three.Step(100);

        Assert.Equal(2, await counting);
    }

    [Fact]
    public async Task Snapshot_begins_again_if_the_members_have_dropped_its_intents()
    {
        await Three.Store.PutAsync("y", "1");
        var deciding = Three.Delay(TransactionStepKind.Decide);
        var listing = Three.Store.ScanKeysAsync("", Snapshot).ToListAsync().AsTask();
        Three.Pass(3);

        await Three.NewStore().WriteAsync(Delete("y"), Put("b", "1"));
        deciding.SetResult();
        Three.Step(100);

        Assert.Equal(["b"], await listing);
        Assert.False(HasViews);
    }

    [Fact]
    public async Task Slow_reader_keeps_its_views_and_one_that_has_stopped_loses_them()
    {
        await FillAsync();
        await using var scan = Three.Store.ScanAsync("", Snapshot).GetAsyncEnumerator();
        for (var i = 0; i < 400; i++)
        {
            Assert.True(await scan.MoveNextAsync());
            Pass(TimeSpan.FromSeconds(10));
        }

        Pass(TimeSpan.FromMinutes(5));

        Assert.False(HasViews);
        var failure = await Assert.ThrowsAsync<RaftException>(() => scan.MoveNextAsync().AsTask());
        Assert.StartsWith("Region 2 no longer has the snapshot", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scan_fails_after_a_restart_and_frees_its_views_if_it_stops_early()
    {
        await FillAsync();
        await Three.Store.ScanAsync("", Snapshot).FirstAsync();
        Assert.False(HasViews);

        await Assert.ThrowsAsync<RaftException>(async () =>
        {
            await foreach (var unused in Three.Store.ScanAsync("", Snapshot))
            {
                Three.Regions.Restart();
            }
        });
    }

    private void Pass(TimeSpan time)
    {
        Three.Time.Advance(time);
        Three.Regions.TimeTicks += time.Ticks;
        for (var region = 0; region < 3; region++)
        {
            Three.Regions.Apply(region, KeyExpiry.Encode(keysMax: 0));
        }
    }

    private async Task<string[]> FillAsync()
    {
        string[] keys = [.. from letter in "air" from number in Enumerable.Range(100, 300) select $"{letter}{number}"];
        await Three.Store.WriteAsync([.. keys.Select(key => Put(key, "1"))]);
        return keys;
    }
}
