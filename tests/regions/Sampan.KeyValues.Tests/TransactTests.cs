using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

public sealed class TransactTests
{
    [Fact]
    public async Task Function_sees_its_own_writes_and_others_see_them_after_it()
    {
        var three = new ThreeRegions();
        await three.Store.WriteAsync(Put("a", "order"), Put("k", "5"));

        var ended = await three.Store.TransactAsync(async transaction =>
        {
            transaction.Put("z", (await transaction.GetAsync("a"))!.Value);
            transaction.Write(Append("z", "!"));
            transaction.Delete("a");
            transaction.Add("k", 2);
            Assert.Equal(
                [null, "7", "order!"],
                (await transaction.GetAsync(["a", "k", "z"])).Select(one => one?.Value.ToString()));
            Assert.Equal(
                ["order", "5", null],
                (await three.NewStore().GetAsync(["a", "k", "z"])).Select(one => one?.Value.ToString()));
            Assert.Throws<ArgumentException>(() => transaction.Write(Add("k", -9).ReturnPrevious()));
            return transaction;
        });

        Assert.Equal("k=7 z=order!", await three.ListAsync());
        Assert.Throws<InvalidOperationException>(() => ended.Put("a", "late"));
    }

    [Theory]
    [InlineData("writes")]
    [InlineData("reads")]
    [InlineData("throws")]
    public async Task No_outcome_rests_on_inconsistent_reads(string kind)
    {
        var (three, runs) = (new ThreeRegions(), 0);

        var running = three.Store.TransactAsync(async transaction =>
        {
            var first = await transaction.GetAsync("a");
            if (++runs == 1)
            {
                await three.InterfereAsync(Put("a", "1"), Put("z", "1"));
            }

            var seen = $"{first?.Value}{(await transaction.GetAsync("z"))?.Value}";
            if (kind is not "reads")
            {
                transaction.Write(Append("k", seen));
            }

            return kind is "throws" ? throw new FormatException(seen) : seen;
        });
        three.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("11", (await Record.ExceptionAsync(() => running))?.Message ?? await running);
        Assert.Equal((2, kind is "writes" ? "a=1 k=11 z=1" : "a=1 z=1"), (runs, await three.ListAsync()));
    }

    [Theory]
    [InlineData(ReadConsistency.Linearizable, "a=0")]
    [InlineData(ReadConsistency.Local, "a=-100")]
    public async Task Get_through_the_store_joins_the_transaction(ReadConsistency consistency, string expected)
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("a", "100");

        var running = three.Store.TransactAsync(async transaction =>
        {
            if ((await three.Store.GetAsync(["a"], consistency))[0]?.Value.ToString() is "100")
            {
                await three.InterfereAsync(Add("a", -100));
                transaction.Add("a", -100);
            }
        });
        three.Time.Advance(TimeSpan.FromSeconds(1));
        await running;

        Assert.Equal(expected, await three.ListAsync());
    }

    [Fact]
    public async Task Nested_transaction_protects_its_reads_and_the_store_shows_the_outer_writes()
    {
        var three = new ThreeRegions();

        var running = three.Store.TransactAsync(async transaction =>
        {
            var read = await three.Store.TransactAsync(inner => inner.GetAsync("a").AsTask());
            await three.InterfereAsync(Put("a", "1").IfAbsent());
            transaction.Put("z", $"{read?.Value}");
            Assert.Equal($"{read?.Value}", (await three.Store.GetAsync("z"))?.Value.ToString());
        });
        three.Time.Advance(TimeSpan.FromSeconds(1));
        await running;

        Assert.Equal("a=1 z=1", await three.ListAsync());
    }

    [Fact]
    public async Task Task_that_outlasts_the_function_reads_current_values()
    {
        var (three, later) = (new ThreeRegions(), new TaskCompletionSource());
        var reading = await three.Store.TransactAsync(async transaction =>
        {
            Assert.Null(await transaction.GetAsync("a"));
            return ReadLaterAsync();
        });

        await three.Store.PutAsync("a", "new");
        later.SetResult();

        Assert.Equal("new", (await reading)?.Value.ToString());

        async Task<KeyValue?> ReadLaterAsync()
        {
            await later.Task;
            return await three.Store.GetAsync("a");
        }
    }

    [Theory]
    [InlineData("covered", "a=20 z=30")]
    [InlineData("twice", null)]
    [InlineData("check", null)]
    [InlineData("first of two", null)]
    [InlineData("overwritten", null)]
    [InlineData("read put", null)]
    [InlineData("own value", "a=2")]
    public async Task Conditions_are_checked_at_the_commit(string kind, string? expected)
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("a", "50");
        List<KeyWrite> writes = kind switch
        {
            "covered" => [Add("a", -30).IfAtLeast(30), Add("z", 30)],
            "twice" => [Add("z", 60), Add("a", -30).IfAtLeast(30), Add("a", -30).IfAtLeast(30)],
            "first of two" => [Add("z", 1), Check("a").IfAbsent(), Add("z", -9).IfAtLeast(9)],
            "check" => [Check("a").IfAbsent()],
            "overwritten" => [Check("a").IfAtLeast(51), Put("a", "0")],
            "read put" => [Put("a", "0").IfAbsent()],
            _ => [Put("a", "1"), Put("a", "2").IfValue("1")],
        };

        var failure = await Record.ExceptionAsync(() => three.Store.TransactAsync(async transaction =>
        {
            await transaction.GetAsync(kind is "read put" ? ["a"] : Array.Empty<Bytes>());
            writes.ForEach(transaction.Write);
        }));

        Assert.Equal(expected is null ? "a" : null, ((KeyConditionException?)failure)?.Key.ToString());
        Assert.Equal(expected ?? "a=50", await three.ListAsync());
    }

    [Theory]
    [InlineData("a", "z")]
    [InlineData("z", "a")]
    public async Task Condition_that_rests_on_an_outdated_read_runs_the_function_again(string price, string account)
    {
        var three = new ThreeRegions();
        await three.Store.WriteAsync(Put(price, "high"), Put(account, "50"));

        var running = three.Store.TransactAsync(async transaction =>
        {
            var amount = (await transaction.GetAsync(price))?.Value.ToString() is "high" ? 90 : 10;
            await three.InterfereAsync(Put(price, "low").IfValue("high"));
            transaction.Write(Add(account, -amount).IfAtLeast(amount));
        });
        three.Time.Advance(TimeSpan.FromSeconds(1));
        await running;

        Assert.Equal("40", (await three.Store.GetAsync(account))?.Value.ToString());
    }

    [Theory]
    [InlineData("put")]
    [InlineData("nested")]
    [InlineData("not awaited")]
    public async Task Mistake_in_the_function_writes_nothing(string mistake)
    {
        var three = new ThreeRegions();
        three.Regions.Prepare(2, 3, Base.KeyRange.From("z"u8.ToArray()));

        await Assert.ThrowsAsync<InvalidOperationException>(() => three.Store.TransactAsync(transaction =>
        {
            transaction.Add("a", -1);
            return mistake switch
            {
                "put" => three.Store.PutAsync("b", "1").AsTask(),
                "nested" => three.Store.TransactAsync(async inner => inner.Put("b", $"{await inner.GetAsync("a")}")),
                _ => Task.WhenAny(transaction.GetAsync("z").AsTask(), Task.CompletedTask),
            };
        }));

        Assert.Equal(0, await three.Store.CountAsync("a", "c"));
    }

    [Theory]
    [InlineData(false, "times, most recently \"z\".")]
    [InlineData(true, "its function did not return")]
    public async Task Time_limit_ends_it_with_the_reason(bool hangs, string reason)
    {
        var three = new ThreeRegions();
        var running = three.Store.TransactAsync(
            async transaction =>
            {
                await transaction.GetAsync(["k", "z"]);
                transaction.Put("a", "1");
                await (hangs ? new TaskCompletionSource().Task : three.InterfereAsync(Put("z", "changed")));
            },
            TimeSpan.FromSeconds(20));

        three.Time.Advance(TimeSpan.FromSeconds(19));
        Assert.False(running.IsCompleted);
        three.Time.Advance(TimeSpan.FromSeconds(1));

        var failure = await Assert.ThrowsAsync<RaftException>(() => running);
        Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Null(await three.Store.GetAsync("a"));
    }
}
