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
            Assert.Equal("a=order k=5", await three.ListAsync());
            Assert.Throws<ArgumentException>(() => transaction.Write(Add("k", -9).IfAtLeast(9)));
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
                await three.NewStore().WriteAsync(Put("a", "1"), Put("z", "1"));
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
                await (hangs ? new TaskCompletionSource().Task : three.NewStore().PutAsync("z", "changed").AsTask());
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
