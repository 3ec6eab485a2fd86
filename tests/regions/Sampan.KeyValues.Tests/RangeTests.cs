using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Writes;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: what a transaction has scanned is unchanged when it commits, in any regions.</summary>
public sealed class RangeTests
{
    // Created within the test, whose synchronization context it removes.
    private ThreeRegions Three => field ??= new();

    [Theory]
    [InlineData("put a", 1)]
    [InlineData("put b", 2)]
    [InlineData("put c", 2)]
    [InlineData("put j", 2)]
    [InlineData("put q", 2)]
    [InlineData("delete r", 2)]
    [InlineData("delete s", 1)]
    [InlineData("put x", 1)]
    public async Task Change_in_the_range_makes_the_function_run_again(string change, int expected)
    {
        await Three.Store.WriteAsync(Put("c", "1"), Put("r", "1"));

        Assert.Equal(expected, await CountRunsAsync(async one => await one.CountAsync("b", "x"), change));
    }

    [Theory]
    [InlineData(false, "put b", 2)]
    [InlineData(false, "put j", 2)]
    [InlineData(false, "put j\0", 1)]
    [InlineData(true, "put z", 2)]
    [InlineData(true, "put j", 2)]
    [InlineData(true, "put i", 1)]
    public async Task Scan_that_stops_depends_only_on_what_it_has_passed(bool isBack, string change, int expected)
    {
        await Three.Store.WriteAsync(Put("c", "1"), Put("j", "1"), Put("k", "1"));

        var runs = await CountRunsAsync(
            async one => await (isBack ? one.ScanBackAsync("") : one.ScanAsync("")).Take(2).ToListAsync(), change);

        Assert.Equal(expected, runs);
    }

    [Theory]
    [InlineData("put a", 1)]
    [InlineData("put b", 2)]
    [InlineData("delete j", 2)]
    [InlineData("put q", 2)]
    [InlineData("put r", 1)]
    [InlineData("put z", 2)]
    public async Task Scans_that_overlap_depend_on_their_union(string change, int expected)
    {
        await Three.Store.WriteAsync(Put("c", "1"), Put("j", "1"), Put("p", "1"), Put("u", "1"));
        (string From, string To)[] ranges = [("i", "r"), ("u", ""), ("b", "k"), ("c", "d"), ("s", "v")];

        var runs = await CountRunsAsync(
            one => Task.WhenAll(ranges.Select(range => one.CountAsync(range.From, range.To).AsTask())), change);

        Assert.Equal(expected, runs);
    }

    [Theory]
    [InlineData("b", "x", "b", "x")]
    [InlineData("b", "k", "i", "x")]
    [InlineData("i", "x", "b", "k")]
    public async Task Scans_that_disagree_make_the_function_run_again(string from, string to, string next, string end)
    {
        var runs = 0;

        var running = Three.Store.TransactAsync(async transaction =>
        {
            var before = await transaction.CountAsync(from, to);
            if (++runs == 1)
            {
                await Three.InterfereAsync(Put("j", "1"));
            }

            return (before, await transaction.CountAsync(next, end));
        });
        Three.Step(10);

        Assert.Equal((1, 1), await running);
    }

    [Fact]
    public async Task Key_counts_once_toward_the_limit_however_often_it_is_scanned()
    {
        await Three.Store.WriteAsync([.. Enumerable.Range(100, 400).Select(number => Put($"job/{number}", "1"))]);

        await Three.Store.TransactAsync(async transaction =>
        {
            while (await transaction.CountAsync("job/") > 250)
            {
                transaction.Delete((await transaction.ScanAsync("job/").FirstAsync()).Key);
            }
        });

        Assert.Equal(250, await Three.Store.CountAsync("job/"));
    }

    [Fact]
    public async Task Scans_counts_and_deletions_agree_with_a_sorted_dictionary()
    {
        var prng = new Prng(96);
        var model = new SortedDictionary<string, long>(StringComparer.Ordinal);
        for (var round = 0; round < 150; round++)
        {
            await Three.Store.TransactAsync(async transaction =>
            {
                for (var step = 0; step < 8; step++)
                {
                    await ActAsync(transaction, model, prng);
                }
            });
            Assert.Equal(string.Join(' ', model.Select(one => $"{one.Key}={one.Value}")), await Three.ListAsync());
        }
    }

    [Fact]
    public async Task Scan_does_not_return_the_keys_that_its_loop_writes()
    {
        await Three.Store.WriteAsync(Put("a", "1"), Put("i", "2"));

        await Three.Store.TransactAsync(async transaction =>
        {
            await foreach (var one in transaction.ScanAsync(""))
            {
                transaction.Put($"z{one.Key}", one.Value);
            }
        });

        Assert.Equal("a=1 i=2 za=1 zi=2", await Three.ListAsync());
    }

    [Fact]
    public async Task Range_intent_delays_each_change_inside_it_and_nothing_else()
    {
        await Three.Store.PutAsync("r", "1");
        var (deciding, committing) = BeginWithIntent("q", "t");
        var store = Three.Store;

        Task[] free =
        [
            store.PutAsync("p", "1").AsTask(), store.PutAsync("t", "1").AsTask(), store.GetAsync("r").AsTask(),
            store.WriteAsync(Put("b", "1"), Check("r")).AsTask(),
            store.TransactAsync(one => one.CountAsync("i", "z").AsTask()),
        ];
        Task[] waiting =
        [
            store.PutAsync("q", "1").AsTask(), store.DeleteRangeAsync("qq", "rr").AsTask(),
            store.AddAsync("s", 1).AsTask(), store.WriteAsync(Put("b", "2"), Add("ss", 1)).AsTask(),
        ];
        Three.Step(50);

        Assert.All(free, one => Assert.True(one.IsCompletedSuccessfully));
        Assert.All(waiting, one => Assert.False(one.IsCompleted));
        deciding.SetResult();
        Three.Step(200);
        Assert.All([committing, .. waiting], one => Assert.True(one.IsCompletedSuccessfully));
    }

    [Fact]
    public void Range_intent_follows_its_keys_and_its_caller_resolves_all_pieces()
    {
        var (deciding, committing) = BeginWithIntent("q", "w");
        Three.Regions.Move(2, 3, "u", end: null);
        Three.Regions.Move(2, 1, "p", "r");
        Three.Regions.Restart();

        Task[] waiting = [.. "qsv".Select(key => Three.Store.PutAsync($"{key}", "1").AsTask())];
        Three.Step(50);
        Assert.All(waiting, one => Assert.False(one.IsCompleted));

        deciding.SetResult();
        Three.Step(200);
        Assert.All([committing, .. waiting], one => Assert.True(one.IsCompletedSuccessfully));
        Assert.False(Three.HasRows);
    }

    [Fact]
    public async Task Check_is_divided_again_after_a_split()
    {
        await Three.Store.WriteAsync(Put("q", "1"), Put("v", "1"));
        var runs = 0;

        var running = Three.Store.TransactAsync(async transaction =>
        {
            transaction.Put("count", $"{await transaction.CountAsync("p", "z")}");
            Three.Regions.Move(2, 3, "u", end: null);
            runs++;
        });
        Three.Step(50);

        await running;
        Assert.Equal((1, "count=2 q=1 v=1"), (runs, await Three.ListAsync()));
    }

    [Fact]
    public async Task No_read_finds_a_key_expired_while_a_range_intent_depends_on_it()
    {
        await Three.Store.PutAsync("r", "1", TimeSpan.FromMilliseconds(20));
        var (deciding, _) = BeginWithIntent("q", "t");
        Three.Step(30);
        Three.Regions.Apply(2, KeyExpiry.Encode(keysMax: 10));

        Task[] waiting =
        [
            Three.Store.GetAsync("r").AsTask(), Three.Store.CountAsync("r").AsTask(),
            Three.Store.WriteAsync(Check("r").IfAbsent()).AsTask(),
        ];
        Three.Step(50);
        Assert.All(waiting, one => Assert.False(one.IsCompleted));

        deciding.SetResult();
        Three.Step(200);
        Assert.All(waiting, one => Assert.True(one.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Members_free_the_range_of_a_caller_that_has_crashed()
    {
        BeginWithIntent("q", "t");

        var putting = Three.Store.PutAsync("r", "1");
        Three.Pass(3);

        await putting;
        Assert.Equal("r=1", await Three.ListAsync());
    }

    [Fact]
    public async Task Check_sees_the_earlier_steps_of_its_batch()
    {
        Three.Regions.JoinsRequests = true;

        Task[] all = [.. Enumerable.Range(0, 4).Select(number => Three.Store.TransactAsync(async transaction =>
        {
            if (await transaction.CountAsync("room/") == 0)
            {
                transaction.Put($"room/{number}", "");
            }
        }))];
        Three.Step(100);

        Assert.All(all, one => Assert.True(one.IsCompletedSuccessfully));
        Assert.Equal(1, await Three.Store.CountAsync("room/"));
    }

    [Fact]
    public async Task Longest_keys_and_longer_bounds_can_be_scanned()
    {
        var longest = new string('j', 4096);
        await Three.Store.WriteAsync(Put(longest, "1"), Put("k", "1"));

        var counts = await Three.Store.TransactAsync(async transaction => (
            await transaction.CountAsync(longest + "a", ""),
            await transaction.CountAsync("", longest + "aa"),
            await transaction.ScanAsync("").Take(1).CountAsync(),
            await transaction.CountAsync(longest + "a", longest + "b")));

        Assert.Equal((1, 1, 1, 0), counts);
    }

    [Fact]
    public async Task Denied_write_of_a_transaction_with_a_scan_is_reported_as_denied()
    {
        Three.Regions.Refuse = command => RegionFormat.OperationsOf(command)?.Exists(one => one.IsChange) == true
            ? new RaftException(RaftErrorCode.AccessDenied, RequestOutcome.NotApplied, "denied")
            : null;

        var failure = await Assert.ThrowsAsync<RaftException>(() => Three.Store.TransactAsync(
            async transaction => transaction.Put("a", $"{await transaction.CountAsync("b")}")));

        Assert.Equal(RaftErrorCode.AccessDenied, failure.Code);
    }

    [Fact]
    public async Task Prefix_is_deleted_whatever_follows_it_but_not_if_it_is_empty()
    {
        string[] keys = ["h", "h/ann", "h/Иван", "h/张", "h0"];
        await Three.Store.WriteAsync([.. keys.Select(key => Put(key, "1")), Put(new byte[] { 104, 47, 255, 255 }, "")]);

        Assert.Equal(4, await Three.Store.DeletePrefixAsync("h/"));

        await Assert.ThrowsAsync<ArgumentException>(() => Three.Store.DeletePrefixAsync("").AsTask());
        await Assert.ThrowsAsync<ArgumentException>(
            () => Three.Store.TransactAsync(transaction => transaction.DeletePrefixAsync("").AsTask()));
        Assert.Equal("h=1 h0=1", await Three.ListAsync());
    }

    [Fact]
    public async Task Deletion_that_is_not_awaited_fails_the_transaction()
    {
        var distant = Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(1));

        await Assert.ThrowsAsync<InvalidOperationException>(() => distant.TransactAsync(transaction =>
        {
            _ = transaction.DeletePrefixAsync("a").AsTask();
            return Task.CompletedTask;
        }));
    }

    private static async Task ActAsync(KeyTransaction transaction, SortedDictionary<string, long> model, Prng prng)
    {
        var (key, from, to) = (Letter(), Letter(), prng.Chance(1, 5) ? "" : Letter());
        var inside = model.Where(one => string.CompareOrdinal(one.Key, from) >= 0
            && (to.Length == 0 || string.CompareOrdinal(one.Key, to) < 0)).ToArray();
        switch (prng.NextBelow(12))
        {
            case 0:
                Assert.Equal(inside.Length, await transaction.DeleteRangeAsync(from, to));
                Array.ForEach(inside, one => model.Remove(one.Key));
                break;
            case 1:
                Assert.Equal(inside.Length, await transaction.CountAsync(from, to));
                break;
            case 2:
                Assert.Equal(inside, await transaction.ScanAsync(from, to).Select(PairOf).ToArrayAsync());
                break;
            case 3:
                Assert.Equal(inside.Reverse(), await transaction.ScanBackAsync(from, to).Select(PairOf).ToArrayAsync());
                break;
            case 4:
                transaction.Delete(key);
                model.Remove(key);
                break;
            case < 9:
                transaction.Add(key, 3);
                model[key] = model.GetValueOrDefault(key) + 3;
                break;
            default:
                transaction.Put(key, "1");
                model[key] = 1;
                break;
        }

        string Letter() => $"{(char)('a' + prng.NextBelow(26))}";

        static KeyValuePair<string, long> PairOf(KeyValue one) => new($"{one.Key}", Limits.ParseNumber(one.Value));
    }

    // Another client makes the change during the first run.
    private async Task<int> CountRunsAsync(Func<KeyTransaction, Task> read, string change)
    {
        var (runs, key) = (0, change.Split(' ')[1]);
        var running = Three.Store.TransactAsync(async transaction =>
        {
            await read(transaction);
            if (++runs == 1)
            {
                await Three.InterfereAsync(change[0] == 'p' ? Put(key, "2") : Delete(key));
            }
        });
        Three.Step(10);
        await running;
        return runs;
    }

    // The home "a" does not decide until the test allows it.
    private (TaskCompletionSource Deciding, Task Committing) BeginWithIntent(string from, string to)
    {
        var deciding = Three.Delay(TransactionStepKind.Decide);
        var committing = Three.NewStore(Three.Time).TransactAsync(
            async transaction => transaction.Put("a", $"{await transaction.CountAsync(from, to)}"));
        Assert.True(Three.Regions.HasIntents);
        return (deciding, committing);
    }
}
