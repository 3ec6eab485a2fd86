using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Backups;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a write across regions takes effect entirely, once, or not at all.</summary>
public sealed class CrossRegionTests
{
    [Fact]
    public async Task Random_writes_have_the_results_that_one_region_gives()
    {
        var (three, random) = (new ThreeRegions(), new Prng(61));
        var one = new KeyValueStore(new TestRegions(), TimeSpan.FromSeconds(5), three.Time);
        var outcomes = new HashSet<char>();
        for (var round = 0; round < 2000; round++)
        {
            KeyWrite[] write = [.. Enumerable.Range(0, random.NextBetween(1, 6)).Select(_ => Draw(random))];
            var expected = await DescribeAsync(one, write);
            Assert.Equal(expected, await DescribeAsync(three.Store, write));
            Assert.False(three.Regions.HasIntents);
            outcomes.Add(expected[0]);
        }

        Assert.Superset(new HashSet<char> { ':', '0', '1', '2', '3', 'T' }, outcomes);
    }

    [Fact]
    public async Task All_keys_get_one_revision_above_their_previous_ones()
    {
        var store = new ThreeRegions().Store;
        await store.PutAsync("z", "1");
        var before = await store.PutAsync("z", "2");

        var revision = (await store.WriteAsync(Put("a", "3"), Put("k", "3"), Put("z", "3"))).Revision;

        Assert.True(revision > before);
        Assert.All(await store.GetAsync(["a", "k", "z"]), found => Assert.Equal(revision, found?.Revision));
        Assert.True(await store.PutAsync("k", "4") > revision);
    }

    [Theory]
    [InlineData("Decide", "")]
    [InlineData("Resolve", "b=-1 z=1")]
    [InlineData("Forget", "b=-1 z=1")]
    public async Task Members_complete_the_write_of_a_crashed_caller_after_moves_and_restarts(string step, string keys)
    {
        var three = new ThreeRegions();
        three.Delay(Enum.Parse<TransactionStepKind>(step));
        _ = three.NewStore().WriteAsync(Add("b", -1), Add("z", 1)).AsTask();
        three.Regions.Move(0, 1, "b", "h");
        three.Regions.Move(2, 3, "x", end: null);
        three.Regions.Restart();
        var reading = three.ListAsync();

        three.Pass(seconds: 2);

        Assert.True(reading.IsCompleted);
        Assert.Equal(keys, await reading);
        three.Pass(seconds: 5);
        Assert.False(three.HasRows);
    }

    /// <summary>After eight seconds, the abort is deleted, and the home moves to a region with an old time.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    public async Task Caller_that_was_paused_before_its_decision_begins_again(int seconds)
    {
        var three = new ThreeRegions();
        var (paused, begun) = (three.Delay(TransactionStepKind.Decide), three.Regions.TimeTicks);
        var writing = three.NewStore().WriteAsync(Add("b", -1), Add("z", 1));
        three.Pass(seconds);
        Assert.Equal(seconds == 2, three.HasRows);
        three.Regions.TimeTicks = begun;
        three.Regions.Move(0, 1, "b", "h");

        paused.SetResult();

        Assert.True((await writing).Succeeded);
        Assert.Equal("b=-1 z=1", await three.ListAsync());
    }

    [Theory]
    [InlineData("Prepare", RequestOutcome.NotApplied)]
    [InlineData("Decide", RequestOutcome.Unknown)]
    public async Task Only_a_decision_without_an_answer_has_an_unknown_outcome(string step, RequestOutcome outcome)
    {
        var three = new ThreeRegions();
        three.Delay(Enum.Parse<TransactionStepKind>(step));
        var writing = three.Store.WriteAsync(Add("a", -1), Add("k", 1), Add("z", 1)).AsTask();

        three.Time.Advance(TimeSpan.FromSeconds(6));

        Assert.Equal(outcome, (await Assert.ThrowsAsync<RaftException>(() => writing)).Outcome);
        Assert.Equal(outcome == RequestOutcome.Unknown, three.HasRows);
    }

    [Theory]
    [InlineData("Prepare", "")]
    [InlineData("Decide", "a=-1 z=1")]
    public async Task Canceled_write_frees_its_keys_although_the_caller_reuses_its_bytes(string step, string keys)
    {
        var (three, key) = (new ThreeRegions(), "z"u8.ToArray());
        using var cancellation = new CancellationTokenSource();
        var delayed = three.Delay(Enum.Parse<TransactionStepKind>(step));
        var writing = three.Store.WriteAsync([Add("a", -1), Add(key, 1)], cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
        key[0] = (byte)'y';
        delayed.SetResult();

        Assert.False(three.Regions.HasIntents);
        Assert.Equal(keys, await three.ListAsync());
    }

    [Fact]
    public async Task The_limit_of_a_write_counts_the_bytes_of_all_regions()
    {
        var three = new ThreeRegions();
        string[] keys = ["a", "b", "k", "l", "z"];
        await Task.WhenAll(keys.Select(key => three.Store.PutAsync(key, new byte[1_000_000]).AsTask()));

        var refused = await Assert.ThrowsAsync<CommandException>(
            async () => await three.Store.WriteAsync([.. keys.Select(key => Append(key, "!"))]));

        Assert.Contains("more than 4 MiB", refused.Message, StringComparison.Ordinal);
        Assert.Equal(5_000_000, await three.Store.ScanAsync(string.Empty).Select(one => one.Value.Length).SumAsync());
    }

    [Theory]
    [InlineData("Decide", "y:1")]
    [InlineData("Resolve", "a:2 x:2 z:2")]
    public async Task Backup_has_all_of_an_unfinished_write_or_nothing(string step, string expected)
    {
        var (three, keys) = (new ThreeRegions(), new List<string>());
        await three.Store.PutAsync("y", "old");
        three.Delay(Enum.Parse<TransactionStepKind>(step));
        _ = three.Store.WriteAsync(Put("a", "1"), Put("z", new byte[1 << 20]), Delete("y"), Put("x", "1")).AsTask();
        three.Regions.Restart();
        var frozen = new FrozenRegions(three.Regions, id: 1, TimeSpan.FromSeconds(5), three.Time);

        Assert.True(await frozen.TryFreezeAsync(() => Task.CompletedTask, default));

        foreach (var (region, report) in frozen.List())
        {
            await frozen.ReadAsync(
                region,
                page =>
                {
                    Assert.All(page.Found, found => Assert.True(found.Revision <= report.Revision));
                    keys.AddRange(page.Found.Select(found => $"{new Bytes(found.Key)}:{found.Revision}"));
                    return Task.CompletedTask;
                },
                default);
        }

        Assert.Equal(expected, string.Join(' ', keys));
    }

    private static KeyWrite Draw(Prng random)
    {
        var (key, number) = ("abklyz"[random.NextBelow(6)].ToString(), random.NextBetween(-2, 3));
        KeyWrite[] kinds =
            [Put(key, "1"), Add(key, number), Append(key, number < -1 ? "x" : "0"), Delete(key), Check(key)];
        var plain = kinds[random.NextBelow(kinds.Length)].ReturnPrevious();
        KeyWrite[] all = [plain.IfAbsent(), plain.IfValue("1"), plain.IfAtLeast(number), plain.IfAtMost(number)];
        return random.Chance(1, 2) ? plain : all[random.NextBelow(all.Length)];
    }

    private static async Task<string> DescribeAsync(KeyValueStore store, KeyWrite[] write)
    {
        try
        {
            var result = await store.WriteAsync(write);
            return $"{result.FailedCondition}:{string.Join(',', result.Previous.Select(one => one?.Value))}";
        }
        catch (CommandException refusal)
        {
            return refusal.Message;
        }
    }
}
