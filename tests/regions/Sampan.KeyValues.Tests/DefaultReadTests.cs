using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Ranges;
using Sampan.Regions.Protocol;
using Sampan.Testing;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a read without options shows one point in time, and one page of it costs one request.</summary>
public sealed class DefaultReadTests
{
    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    private KeyValueStore Store => Three.Store;

    [Theory]
    [InlineData("a", 1500, false)]
    [InlineData("a", 1500, true)]
    [InlineData("air", 2, false)]
    [InlineData("air", 2, true)]
    public async Task Scan_does_not_see_a_transfer_that_its_loop_makes(string letters, int each, bool isBack)
    {
        var keys = await FillAsync(letters, each);
        var (end, total) = (letters.Length == 1 ? "b" : "", 0L);

        await foreach (var one in isBack ? Store.ScanBackAsync("", end) : Store.ScanAsync("", end))
        {
            if (total == 0)
            {
                await Store.WriteAsync(Add(keys[0], -7), Add(keys[^1], 7));
            }

            total += Limits.ParseNumber(one.Value);
        }

        Assert.Equal(100 * keys.Length, total);
    }

    [Fact]
    public async Task Count_and_scan_of_keys_do_not_see_a_renamed_key_twice()
    {
        var keys = await FillAsync("air", 2);

        AfterRead(Delete(keys[0]), Put("y", "1"));
        Assert.Equal(6, await Store.CountAsync(""));
        AfterRead(Delete(keys[1]), Put("z", "1"));
        Assert.Equal(6, await Store.ScanKeysAsync("").Take(50).CountAsync());
    }

    [Theory]
    [InlineData("a", 2)]
    [InlineData("air", 2)]
    [InlineData("a", 1500)]
    [InlineData("air", 500)]
    public async Task Get_of_any_number_of_keys_does_not_see_half_of_a_transfer(string letters, int each)
    {
        var keys = await FillAsync(letters, each);
        AfterRead(Add(keys[0], -7), Add(keys[^1], 7));

        var found = await Store.GetAsync([.. keys, "absent", keys[1]]);

        Assert.Equal([.. keys, null, keys[1]], found.Select(one => one?.Key));
        Assert.Equal(100 * (keys.Length + 1), found.OfType<KeyValue>().Sum(one => Limits.ParseNumber(one.Value)));
        Assert.DoesNotContain(Three.Regions.Deadlines, region => region.Rows.ViewTicks > 0);
    }

    [Fact]
    public async Task Large_gets_of_many_clients_leave_the_snapshot_of_a_scan_alone()
    {
        await using var scan = Store.ScanAsync("a").GetAsyncEnumerator();
        var keys = await FillAsync("a", 1100);
        Assert.True(await scan.MoveNextAsync());

        var gets = Task.WhenAll(Enumerable.Range(0, 70)
            .Select(_ => Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(1)).GetAsync(keys)));
        while (!gets.IsCompleted)
        {
            Three.Step(1);
        }

        var count = 1;
        for (; await scan.MoveNextAsync(); count++)
        {
            Assert.Equal(keys[count], scan.Current.Key);
        }

        Assert.Equal(keys.Length, count);
        Assert.All(await gets, found => Assert.DoesNotContain(null, found));
    }

    [Theory]
    [InlineData(1, 150)]
    [InlineData(7, 1200)]
    public async Task Large_gets_read_neighbors_together_and_few_keys_at_once(int distance, int requestsEachMax)
    {
        const int Gets = 40;
        var time = new ManualTime();
        var distant = Three.NewStore(time, TimeSpan.FromMilliseconds(1));
        var stored = await FillAsync("a", 1100 * distance);
        Bytes[] keys = [.. stored.Where((_, position) => position % distance == 0).Reverse(), "a10000"];
        Three.Regions.Requests = 0;

        var gets = Task.WhenAll(Enumerable.Range(0, Gets).Select(_ => distant.GetAsync(keys)));
        while (!gets.IsCompleted)
        {
            var before = Three.Regions.Requests;
            time.Advance(TimeSpan.FromMilliseconds(1));
            Three.Regions.RunPosted();
            Assert.InRange(Three.Regions.Requests - before, 0, 1000);
        }

        Assert.All(await gets, found => Assert.Equal([.. keys[..^1], null], found.Select(one => one?.Key)));
        Assert.InRange(Three.Regions.Requests, 1, Gets * requestsEachMax);
    }

    [Fact]
    public async Task Get_returns_more_bytes_than_a_write_can()
    {
        Bytes[] keys = ["a", "b", "i", "j", "r", "s"];
        foreach (var key in keys)
        {
            await Store.PutAsync(key, new byte[1 << 20]);
        }

        Assert.Equal(6 << 20, (await Store.GetAsync(keys)).Sum(one => one!.Value.Length));
    }

    [Fact]
    public void Views_of_a_large_get_stay_within_the_prefixes_of_its_keys()
    {
        string[] prefixes = ["tenant/a/", "tenant/c/", "users/"];
        var keys = prefixes.SelectMany(prefix => Enumerable.Range(0, 500).Select(number => (Bytes)$"{prefix}{number}"));

        var ranges = SnapshotGet.Enclose(keys);

        Assert.All(keys, key => Assert.Single(ranges, range => range.Contains(key.Span)));
        Assert.DoesNotContain(ranges, range => range.Contains("tenant/b/"u8) || range.Contains("u"u8));
    }

    [Fact]
    public async Task One_page_of_one_region_takes_one_request_and_no_command()
    {
        var keys = await FillAsync("air", 900);
        Three.Regions.Requests = 0;
        Three.Regions.Refuse = _ => new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "a command");

        Assert.Equal(900, await Store.ScanAsync("a").CountAsync());
        Assert.Equal(900, await Store.CountAsync("i"));
        Assert.Equal(200, (await Store.GetAsync(keys[..200])).Count);
        Assert.Equal(20, await Store.ScanAsync("").Take(20).Take(5000).CountAsync());
        Assert.Equal(keys[^1], (await Store.ScanBackAsync("").FirstAsync()).Key);
        Assert.Equal(keys[0], await Store.ScanKeysAsync("").FirstOrDefaultAsync());
        Assert.True(await Store.ScanAsync("").AnyAsync());
        Assert.Equal(0, await Store.ScanAsync("").Take(0).CountAsync());

        Assert.Equal(7, Three.Regions.Requests);
    }

    [Fact]
    public async Task First_keys_can_be_in_later_pages_and_regions()
    {
        var keys = await FillAsync("ir", 1200);

        Assert.Equal(keys[0], await Store.ScanKeysAsync("").FirstAsync());
        Assert.Equal(keys[..1100], await Store.ScanKeysAsync("i").Take(1100).ToArrayAsync());
        Assert.Equal(keys[1195..1205], await Store.ScanKeysAsync(keys[1195], "").Take(10).ToArrayAsync());
    }

    [Fact]
    public async Task Scan_that_outlives_its_snapshot_names_the_remedy_which_needs_no_command()
    {
        await FillAsync("air", 2);

        var failure = await Assert.ThrowsAsync<RaftException>(() => CountAsync(ReadConsistency.Linearizable));
        Three.Regions.Refuse = _ => new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "a command");

        Assert.Contains("use ReadConsistency.PageByPage", failure.Message, StringComparison.Ordinal);
        Assert.Equal(6, await CountAsync(ReadConsistency.PageByPage));

        async Task<int> CountAsync(ReadConsistency consistency)
        {
            var count = 0;
            await foreach (var unused in Store.ScanAsync("", consistency))
            {
                Three.Regions.Restart();
                count++;
            }

            return count;
        }
    }

    /// <summary>The page waits for a first write. Meanwhile a second one commits, and then a third one.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Page_that_has_waited_does_not_show_a_write_without_an_earlier_one(bool isOnePage)
    {
        var reader = Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(1));
        var first = Three.Delay(TransactionStepKind.Resolve);
        await Three.NewStore().WriteAsync(Put("a", "1"), Put("x1", "1"));
        var reading = ReadAsync();
        Three.Step(5);

        var second = Three.Delay(TransactionStepKind.Resolve);
        await Three.NewStore().WriteAsync(Put("b", "1"), Put("x2", "1"));
        await Store.PutAsync("x3", "1");
        first.SetResult();
        Three.Step(20);
        second.SetResult();
        Three.Step(200);

        Assert.Equal(["x1", "x2", "x3"], (await reading).Select(one => $"{one.Key}"));

        async Task<IEnumerable<KeyValue>> ReadAsync() => isOnePage
            ? (await reader.ReadPageAsync(
                KeyRange.Prefix("x"u8.ToArray()), 10, isBack: false, ReadConsistency.Linearizable, default)).Found
            : await reader.ScanAsync("x").ToListAsync();
    }

    private void AfterRead(params KeyWrite[] writes) =>
        Three.Regions.AfterRead = () => _ = Three.NewStore().WriteAsync(writes).AsTask();

    private async Task<Bytes[]> FillAsync(string letters, int each)
    {
        Bytes[] keys = [.. from letter in letters from i in Enumerable.Range(1000, each) select (Bytes)$"{letter}{i}"];
        foreach (var part in keys.Chunk(1000))
        {
            await Store.WriteAsync([.. part.Select(key => Put(key, "100"))]);
        }

        return keys;
    }
}
