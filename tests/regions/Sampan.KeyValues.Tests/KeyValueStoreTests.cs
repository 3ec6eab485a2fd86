using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

public sealed class KeyValueStoreTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();
    private readonly KeyValueStore _store;

    public KeyValueStoreTests() => _store = new KeyValueStore(_regions, _timeout, _time);

    [Fact]
    public async Task Keys_are_written_read_and_deleted()
    {
        Assert.Null(await _store.GetAsync("user/1"));
        var revision = await _store.PutAsync("user/1", "ada");
        Assert.Equal(new KeyValue("user/1", "ada", revision), await _store.GetAsync("user/1"));
        Assert.True(await _store.DeleteAsync("user/1"));
        Assert.False(await _store.DeleteAsync("user/1"));
        Assert.Null(await _store.GetAsync("user/1", ReadConsistency.Local));
    }

    [Fact]
    public async Task Write_takes_effect_as_a_whole_or_not_at_all()
    {
        var first = await _store.PutAsync("account/1/balance", "100");
        KeyWrite[] transfer =
        [
            Add("account/1/balance", -30).IfRevision(first).ReturnPrevious(), Append("account/1/log", "-30;"),
        ];
        var done = await _store.WriteAsync(transfer);
        Assert.True(done.Succeeded);
        Assert.Equal([new KeyValue("account/1/balance", "100", first), null], done.Previous);

        var refused = await _store.WriteAsync(Append("account/1/log", "?"), Put("account/1/balance", "0").IfAbsent());
        Assert.Equal((false, 1), (refused.Succeeded, refused.FailedCondition));
        refused = await _store.WriteAsync(Delete("any"), Put("account/1/log", "?").IfAbsent().ReturnPrevious());
        Assert.Equal([null, await _store.GetAsync("account/1/log")], refused.Previous);
        Assert.Equal("-30;", (await _store.GetAsync("account/1/log"))?.Value.ToString());
        Assert.Equal("70", (await _store.GetAsync("account/1/balance"))?.Value.ToString());
    }

    [Fact]
    public async Task Mistaken_arguments_change_nothing()
    {
        await _store.PutAsync("a", "1");
        Assert.Throws<InvalidOperationException>(() => Put("a", "2").IfRevision(9).IfValue("1"));
        Assert.Throws<ArgumentNullException>(() => (Bytes)default(byte[])!); // Callers without null checks do this.
        Assert.Equal((0, 0), (await _store.DeleteRangeAsync("a", "a"), await _store.DeleteRangeAsync("b", "a")));
    }

    [Fact]
    public async Task Counters_and_sequences_never_give_a_number_twice()
    {
        Assert.Equal((1, 2, 1002), (
            await _store.NextAsync("order"), await _store.NextAsync("order", count: 1000),
            await _store.NextAsync("order")));
        Assert.Equal(-5, await _store.AddAsync("stock", -5));
        await _store.PutAsync("name", "ada");
        var refused = await Assert.ThrowsAsync<CommandException>(async () => await _store.AddAsync("name", 1));
        Assert.Contains("\"name\" is not a number", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lost_answers_repeat_no_write()
    {
        await _store.AddAsync("sum", 1);
        _regions.LostAnswers = 3;
        var adding = _store.AddAsync("sum", 10).AsTask();
        await _time.AdvanceUntilAsync(adding, _timeout / 10);
        Assert.Equal(11, await adding);
        Assert.Equal("11", (await _store.GetAsync("sum"))?.Value.ToString());
    }

    [Fact]
    public async Task Requests_follow_keys_that_move()
    {
        foreach (var key in new[] { "a", "g", "m", "p", "z" })
        {
            await _store.PutAsync(key, key);
        }

        _regions.Move(0, 1, "m", end: null);
        _regions.Move(1, 2, "p", end: null);
        Assert.Equal(["a", "g", "m", "p", "z"], await ListAsync(string.Empty, string.Empty));
        Assert.Equal(["g", "m"], await ListAsync("b", "p"));
        Assert.Equal(3, await _store.DeleteRangeAsync("g", "q"));
        await _store.PutAsync("z", "2");
        Assert.Equal(["a", "z"], await ListAsync(string.Empty, string.Empty));

        await _store.WriteAsync(Put("a", "3"), Put("z", "3"));
        Assert.Equal("3", (await _store.GetAsync("a"))?.Value.ToString());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(1000)]
    public async Task Range_is_deleted_completely_while_another_caller_adds_keys(int added)
    {
        await _store.WriteAsync([.. Enumerable.Range(1000, 1000).Select(key => Put($"k{key}", "old"))]);
        await _store.WriteAsync([.. Enumerable.Range(2000, 500).Select(key => Put($"k{key}", "old"))]);
        _regions.AfterRead = () => Assert.All(
            Enumerable.Range(0, added),
            key => Assert.True(_store.PutAsync($"k1000/{key}", "new").AsTask().IsCompletedSuccessfully));

        Assert.Equal(1500 + added, await _store.DeleteRangeAsync("k", "l"));

        Assert.Empty(await ListAsync(string.Empty, string.Empty));
    }

    /// <summary>The first key of the write is in the source region, or in the target region.</summary>
    [Theory]
    [InlineData("account/1/a", "account/1/z")]
    [InlineData("account/1/z", "account/1/a")]
    public async Task Write_succeeds_while_keys_that_stay_together_are_in_two_regions(string first, string second)
    {
        _regions.Move(0, 1, "account/1/m", end: null);

        Assert.True((await _store.WriteAsync(Add(first, 1), Add(second, 1))).Succeeded);

        Assert.Equal(["1", "1"], await _store.ScanAsync("account/").Select(one => $"{one.Value}").ToListAsync());
    }

    [Fact]
    public async Task Scan_that_ends_early_reads_a_small_page()
    {
        await _store.WriteAsync([.. Enumerable.Range(1000, 1000).Select(key => Put($"{key}", new byte[100]))]);
        Assert.Equal(10, await _store.ScanAsync("1").Take(10).CountAsync());
        Assert.InRange(_regions.ReadBytes, 1000, 20_000);
    }

    /// <summary>Regions end between any keys, and pages after 1,000 of them.</summary>
    [Fact]
    public async Task Descending_scan_returns_the_same_keys_in_the_other_order()
    {
        var prng = new Prng(1);
        byte[] AnyKey() => [.. Enumerable.Range(0, 1 + prng.NextBelow(6)).Select(_ => (byte)(prng.NextBelow(4) * 85))];
        await Task.WhenAll(Enumerable.Range(0, 2500).Select(_ => _store.PutAsync(AnyKey(), "1").AsTask()));
        _regions.Move(0, 1, KeyRange.From(new byte[] { 85, 0 }));
        _regions.Move(1, 2, KeyRange.From(new byte[] { 170, 255, 255 }));
        for (var i = 0; i < 100; i++)
        {
            Bytes from = prng.NextBelow(4) == 0 ? [] : AnyKey();
            Bytes to = prng.NextBelow(4) == 0 ? [] : AnyKey();
            var back = await _store.ScanBackAsync(from, to).ToListAsync();
            Assert.Equal(await _store.ScanAsync(from, to).ToListAsync(), back.AsEnumerable().Reverse());
        }

        Assert.Equal(
            await _store.ScanAsync(new byte[] { 85 }).ToListAsync(),
            (await _store.ScanBackAsync(new byte[] { 85 }).ToListAsync()).AsEnumerable().Reverse());
    }

    /// <summary>A new client reads the routes once, and finds keys that moved several times.</summary>
    [Fact]
    public async Task New_client_finds_every_key()
    {
        await _store.PutAsync("m", "1");
        _regions.Move(0, 1, "m", end: null);
        _regions.Move(0, 2, "k", "m");
        var listings = _regions.Listings;
        Assert.Equal("1", (await new KeyValueStore(_regions, _timeout, _time).GetAsync("m"))?.Value.ToString());
        Assert.Equal(listings + 1, _regions.Listings);
        Assert.Null(await new KeyValueStore(_regions, _timeout, _time).GetAsync("x"));
    }

    [Fact]
    public async Task Requests_for_moving_keys_wait()
    {
        // With the context of the test, a retry would run on another thread while the test changes the regions.
        SynchronizationContext.SetSynchronizationContext(null);
        await _store.PutAsync("m", "1");
        _regions.Prepare(0, 1, KeyRange.All);
        var adding = _store.AddAsync("m", 1).AsTask();
        _time.Advance(TimeSpan.FromMilliseconds(20));
        Assert.False(adding.IsCompleted);
        _regions.Finish(0);
        await _time.AdvanceUntilAsync(adding, _timeout / 10);
        Assert.Equal(2, await adding);

        _regions.Prepare(1, 0, KeyRange.All);
        var failing = Assert.ThrowsAsync<RaftException>(async () => await _store.AddAsync("m", 1));
        await _time.AdvanceUntilAsync(failing, _timeout / 10);
        var failure = await failing;
        Assert.Equal((RaftErrorCode.TimedOut, RequestOutcome.NotApplied), (failure.Code, failure.Outcome));
        Assert.Contains("key \"m\" within 00:00:05", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_finds_the_regions_of_a_new_cluster_without_a_timeout()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        _regions.Move(0, 1, "m", end: null);
        await _store.PutAsync("m", "1");
        _regions.Clear();
        var adding = _store.AddAsync("m", 5).AsTask();
        await _time.AdvanceUntilAsync(adding, _timeout / 10);
        Assert.Equal(5, await adding);
    }

    [Fact]
    public async Task More_callers_than_a_session_may_have_are_served()
    {
        var all = Enumerable.Range(0, 3000).Select(_ => _store.AddAsync("sum", 1).AsTask()).ToArray();
        await Task.WhenAll(all);
        Assert.Equal(Enumerable.Range(1, 3000).Select(sum => (long)sum), all.Select(one => one.Result).Order());
    }

    [Theory]
    [InlineData(0, 1, "The key has 0 bytes; it must have 1 to 4,096")]
    [InlineData(4097, 1, "The key has 4,097 bytes; it must have 1 to 4,096")]
    [InlineData(1, 1 << 20 | 1, "The value of \"\0\" has 1,048,577 bytes; it must have at most 1,048,576")]
    public async Task Limits_are_named(int keyLength, int valueLength, string reason)
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(
            async () => await _store.PutAsync(new byte[keyLength], new byte[valueLength]));
        Assert.StartsWith(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_limit_for_a_whole_write_is_named()
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(async () => await _store.WriteAsync(
            KeyWrite.Put("a", new byte[500_000]).IfValue(new byte[499_998]), KeyWrite.Append("b", new byte[500_001])));
        Assert.Contains("1,500,001 bytes", refused.Message, StringComparison.Ordinal);
        Assert.Contains("at most 1,500,000", refused.Message, StringComparison.Ordinal);
    }

    private async Task<List<string>> ListAsync(string from, string to)
    {
        var keys = new List<string>();
        await foreach (var (key, _, _) in _store.ScanAsync(from, to))
        {
            keys.Add(key.ToString());
        }

        return keys;
    }
}
