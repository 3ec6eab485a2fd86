using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a call that looks right is right, is refused, or causes a warning.</summary>
public sealed class UsageTests
{
    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData(ReadConsistency.Linearizable, 2)]
    [InlineData(ReadConsistency.Snapshot, 2)]
    [InlineData(ReadConsistency.Local, 1)]
    public async Task Scan_through_the_store_joins_the_transaction(ReadConsistency mode, int runs)
    {
        var (store, other) = (NewStore(), NewStore());
        Func<Task>[] reads =
        [
            () => store.CountAsync("loan/", mode).AsTask(),
            () => store.ScanAsync("loan/", mode).CountAsync().AsTask(),
            () => store.ScanBackAsync("loan/", mode).CountAsync().AsTask(),
            () => store.ScanKeysAsync("loan/", mode).CountAsync().AsTask(),
            () => store.TransactAsync(_ => store.CountAsync("loan/", mode).AsTask()),
        ];

        foreach (var (number, read) in reads.Index())
        {
            var count = 0;
            var running = store.TransactAsync(async transaction =>
            {
                await read();
                transaction.Add("runs", 1);
                using var outside = CurrentTransaction.Suppress();
                _ = ++count == 1 ? await other.PutAsync($"loan/{number}", "1") : 0;
            });
            _time.Advance(TimeSpan.FromSeconds(1));
            await running;
            Assert.Equal(runs, count);
        }
    }

    [Theory]
    [InlineData("keys", "it scans more than 10,000 keys")]
    [InlineData("bytes", "its ranges have more than 16 MiB in one region")]
    [InlineData("scans", "it has more than 1,024 reads, scans and writes")]
    public async Task Scan_that_cannot_be_protected_is_refused(string cause, string reason)
    {
        var store = NewStore();
        var (keys, bytes) = cause switch { "keys" => (10_001, 0), "bytes" => (21, 1 << 20), _ => (0, 0) };
        foreach (var part in Enumerable.Range(0, keys).Chunk(bytes > 0 ? 1 : 1000))
        {
            await store.WriteAsync([.. part.Select(number => KeyWrite.Put($"loan/{number}", new byte[bytes]))]);
        }

        foreach (var refused in (Task[])[RunAsync(isOfStore: true), RunAsync(isOfStore: false)])
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => refused);
            Assert.Contains($"from \"loan/\" on, because {reason}.", failure.Message, StringComparison.Ordinal);
        }

        Assert.Null(await store.GetAsync("runs"));

        Task RunAsync(bool isOfStore) => store.TransactAsync(async transaction =>
        {
            for (var i = 0; i < (cause is "scans" ? 1024 : 1); i++)
            {
                // Scans that overlap would count as one.
                var from = i == 0 ? "loan/" : $"other/{i}/";
                Assert.Equal(keys, await (isOfStore ? store.CountAsync(from) : transaction.CountAsync(from)));
            }

            transaction.Add("runs", 1);
        });
    }

    [Fact]
    public async Task Scan_through_the_store_sees_earlier_writes()
    {
        var store = NewStore();

        var counted = await store.TransactAsync(async transaction =>
        {
            transaction.Put("loan/1", "1");
            return await store.CountAsync("loan/");
        });

        Assert.Equal(1, counted);
    }

    [Fact]
    public async Task Scan_can_surround_or_outlast_a_transaction()
    {
        var (store, later) = (NewStore(), new TaskCompletionSource());
        await store.WriteAsync([.. Enumerable.Range(0, 101).Select(number => KeyWrite.Put($"{number}", "1"))]);
        var counting = await store.TransactAsync(_ => Task.FromResult(CountLaterAsync()));

        await foreach (var key in store.ScanKeysAsync(string.Empty))
        {
            await store.TransactAsync(transaction => transaction.GetAsync([key]));
        }

        later.SetResult();
        Assert.Equal(101, await counting);

        async Task<long> CountLaterAsync()
        {
            await later.Task;
            return await store.CountAsync(string.Empty);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Second_debit_sees_the_first(bool isNested)
    {
        var store = NewStore();
        await store.PutAsync("a", "100");

        await store.TransactAsync(async transaction =>
        {
            transaction.Write(KeyWrite.Check("a").IfPresent());
            for (var i = 0; i < 3; i++)
            {
                var found = await (isNested ? store.TransactAsync(one => one.GetAsync(["a"])) : store.GetAsync(["a"]));
                transaction.Add("a", found[0]?.Value.ToString() is "100" ? -100 : 0);
            }
        });

        Assert.Equal(0, await store.AddAsync("a", 0));
    }

    [Fact]
    public async Task Write_to_the_key_of_a_held_lock_is_refused()
    {
        var store = NewStore();
        Func<Task>[] writes =
        [
            () => store.PutAsync("a", "1").AsTask(),
            () => store.WriteAsync(KeyWrite.Append("a", "1")).AsTask(),
            () => store.TransactAsync(async keys => keys.Put("a", $"{await keys.GetAsync("b")}")),
            () => store.DeleteRangeAsync("a", "b").AsTask(),
        ];

        await using (var held = await store.LockAsync("a"))
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            Assert.Equal((false, 0), (held.Lost.IsCancellationRequested, _warnings.Count));
            foreach (var write in writes)
            {
                await Assert.ThrowsAsync<InvalidOperationException>(write);
            }
        }

        await store.PutAsync("a", "1");
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public async Task Holder_keeps_and_reports_the_data_of_another_client(int seconds)
    {
        var store = NewStore();
        await using (var held = await store.LockAsync("a"))
        {
            await NewStore().PutAsync("a", "data");
            _time.Advance(TimeSpan.FromSeconds(seconds));
            Assert.Equal(seconds > 0, held.Lost.IsCancellationRequested);
        }

        var found = await store.GetAsync("a");
        Assert.Equal(("data", null, 1), ($"{found?.Value}", found?.ExpiresAt, _warnings.Count));
    }

    [Theory]
    [InlineData("42")]
    [InlineData("1798894546")]
    public async Task Lock_does_not_replace_data_that_resembles_a_lock(string number)
    {
        var (store, data) = (NewStore(), $"{number} {Guid.Empty:N}");
        await store.PutAsync("a", data);

        var taking = store.LockAsync("a");
        _time.Advance(TimeSpan.FromMilliseconds(900));

        Assert.IsType<CommandException>(taking.Exception?.InnerException);
        Assert.Equal(data, (await store.GetAsync("a"))?.Value.ToString());
    }

    [Fact]
    public async Task Abandoned_lock_without_an_expiry_time_is_taken_over_after_its_lease()
    {
        var store = NewStore();
        await store.PutAsync("a", $"500 {Guid.Empty:N}");

        var taking = store.LockAsync("a");
        _time.Advance(TimeSpan.FromMilliseconds(500));
        Assert.False(taking.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(400));

        await using var held = await taking;
        Assert.NotNull((await store.GetAsync("a"))?.ExpiresAt);
    }

    [Fact]
    public async Task Condition_of_a_lock_outlasts_renewals_but_not_its_holder()
    {
        var store = NewStore();
        var first = await store.LockAsync("lock");
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True((await store.WriteAsync(first.CheckHeld(), KeyWrite.Add("a", 1))).Succeeded);

        await NewStore().DeleteAsync("lock");
        await using var second = await store.LockAsync("lock");

        Assert.Equal(0, (await store.WriteAsync(first.CheckHeld(), KeyWrite.Add("a", 1))).FailedCondition);
        Assert.True((await store.WriteAsync(second.CheckHeld(), KeyWrite.Add("a", 1))).Succeeded);
    }

    [Fact]
    public async Task Sequence_continues_at_the_time_after_a_restore()
    {
        var store = NewStore();
        Assert.Equal(1, await store.NextAsync("order"));

        await store.Revisions.RaiseAsync(1_800_000_000_000_000, default);

        Assert.InRange(await store.NextAsync("order"), 1_800_000_000_000_002, 1_800_000_000_000_003);
        Assert.Equal(await store.NextAsync("order") + 1, await store.NextAsync("order"));
    }

    private KeyValueStore NewStore()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        return new(_regions, TimeSpan.FromSeconds(5), _time) { Warn = _warnings.Add };
    }
}
