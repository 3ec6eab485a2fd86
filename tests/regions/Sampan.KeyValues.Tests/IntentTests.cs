using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a request waits for the intents of its own keys, for no others, and never starves.</summary>
public sealed class IntentTests
{
    private static readonly TimeSpan _moment = TimeSpan.FromMilliseconds(60);

    [Fact]
    public async Task Every_kind_of_request_waits_and_then_names_the_key()
    {
        var three = new ThreeRegions();
        var store = three.Store;
        three.Delay(TransactionStepKind.Resolve);
        await three.NewStore().WriteAsync(Put("a", "1"), Put("y", "1"));
        await store.PutAsync("z", "free");
        Assert.Equal(1, await store.CountAsync("z"));

        Task[] waiting =
        [
            store.GetAsync("y").AsTask(), store.CountAsync("x", "z").AsTask(), store.PutAsync("y", "2").AsTask(),
            store.ScanBackAsync(string.Empty).ToListAsync().AsTask(), store.DeleteRangeAsync("x", "z").AsTask(),
            store.WriteAsync(Put("x", "2"), Check("y")).AsTask(), store.WriteAsync(Put("b", "2"), Check("y")).AsTask(),
        ];
        three.Time.Advance(TimeSpan.FromSeconds(6));

        foreach (var request in waiting)
        {
            var failure = await Assert.ThrowsAsync<RaftException>(() => request);
            Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
            Assert.Contains("\"y\" was not free", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Other_requests_of_a_batch_do_not_wait()
    {
        var three = new ThreeRegions();
        three.Delay(TransactionStepKind.Resolve);
        await three.NewStore().WriteAsync(Put("a", "1"), Put("y", "1"));
        three.Regions.JoinsRequests = true;
        string[] keys = ["x", "y", "z"];

        Task[] gets = [.. keys.Select(key => three.Store.GetAsync(key).AsTask())];
        Task[] puts = [.. keys.Select(key => three.Store.PutAsync(key, "2").AsTask())];
        three.Regions.RunPosted();

        Assert.Equal([true, false, true, true, false, true], gets.Concat(puts).Select(one => one.IsCompleted));
    }

    [Fact]
    public async Task Read_waits_only_for_the_write_that_it_met_and_a_local_read_for_none()
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("z", "0");
        var resolving = three.Delay(TransactionStepKind.Resolve);
        await three.NewStore().WriteAsync(Put("a", "1"), Put("z", "1"));
        Assert.Equal("0", await ReadAsync(ReadConsistency.Local));
        var reading = ReadAsync(ReadConsistency.Linearizable);

        resolving.SetResult();
        three.Delay(TransactionStepKind.Decide);
        _ = three.NewStore().WriteAsync(Put("a", "2"), Put("z", "2")).AsTask();
        three.Time.Advance(_moment);

        Assert.True(reading.IsCompleted);
        Assert.Equal("1", await reading);

        async Task<string> ReadAsync(ReadConsistency consistency)
        {
            var read = await IntentReads.ReadAsync(
                three.Regions.Open(TestRegions.Id(2)), RegionFormat.Get("z"u8), consistency, three.Time, default);
            return new Bytes(RegionResult.TryDecode(read.Answer)!.Found[0].Value).ToString();
        }
    }

    [Theory]
    [InlineData("y")]
    [InlineData("b")]
    public async Task Write_that_waits_keeps_a_later_one_from_taking_its_key(string otherKey)
    {
        var three = new ThreeRegions();
        var resolving = three.Delay(TransactionStepKind.Resolve);
        await three.NewStore().WriteAsync(Put("a", "1"), Append("z", "1"));
        var waiting = three.Store.WriteAsync(Put(otherKey, "2"), Append("z", "2")).AsTask();
        three.Time.Advance(_moment);

        resolving.SetResult();
        three.Regions.DelayStep = step =>
            step is { Kind: TransactionStepKind.Decide, Operations: [{ Operand.Length: 5 }] }
                ? new TaskCompletionSource().Task
                : Task.CompletedTask;
        _ = three.NewStore(three.Time).WriteAsync(Put("a", "stuck"), Append("z", "stuck")).AsTask();
        three.Time.Advance(_moment);

        Assert.True(waiting.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(100, false, 20)]
    [InlineData(2, false, 160)]
    [InlineData(1, false, 310)]
    [InlineData(2, true, 20)]
    [InlineData(1, true, 20)]
    public async Task Concurrent_transfers_to_one_merchant_need_few_commands(int payers, bool shares, int commandsMax)
    {
        var three = new ThreeRegions();
        if (shares)
        {
            three.Regions.ShareKeys();
        }

        await three.Store.WriteAsync(Add("a", 0), Add("shop", 0));
        three.Regions.JoinsRequests = true;
        three.Time.Advance(TimeSpan.FromSeconds(1));
        three.Regions.Requests = 0;

        var all = Task.WhenAll(Enumerable.Range(0, 100)
            .Select(i => three.Store.WriteAsync(Add($"a{i % payers}", -1), Add("shop", 1)).AsTask()));
        for (three.Regions.RunPosted(); !all.IsCompleted; three.Regions.RunPosted())
        {
            three.Regions.TimeTicks += TimeSpan.TicksPerMillisecond;
            three.Time.Advance(TimeSpan.FromMilliseconds(1));
        }

        await all;
        Assert.InRange(three.Regions.Requests, 1, commandsMax);
        Assert.EndsWith("shop=100", await three.ListAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void Write_does_not_stay_behind_one_that_gets_no_answer()
    {
        var three = new ThreeRegions();
        var resolving = three.Delay(TransactionStepKind.Resolve);
        _ = three.NewStore().WriteAsync(Add("a", -1), Add("z", 1)).AsTask();
        var writes = Enumerable.Range(0, 2).Select(_ => three.Store.WriteAsync(Put("a", "2"), Put("z", "2")).AsTask())
            .ToList();
        resolving.SetResult();
        three.Delay(TransactionStepKind.Prepare);
        three.Step(milliseconds: 200);
        Assert.DoesNotContain(writes, write => write.IsCompleted);

        three.Step(milliseconds: 800);

        Assert.Equal(1, writes.Count(write => write.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task Checks_share_a_key_which_neither_changes_nor_expires_meanwhile()
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("z", "open", TimeSpan.FromSeconds(1));
        var deciding = three.Delay(TransactionStepKind.Decide);
        var first = three.NewStore().WriteAsync(Put("a", "1"), Check("z").IfValue("open"));
        Assert.True(three.Store.WriteAsync(Put("b", "1"), Check("z").IfValue("open")).AsTask().IsCompletedSuccessfully);
        Assert.True(three.Store.GetAsync("z").AsTask().IsCompletedSuccessfully);
        Assert.False(three.NewStore().PutAsync("z", "closed").AsTask().IsCompleted);

        three.Regions.TimeTicks += 2 * TimeSpan.TicksPerSecond;
        await three.Store.PutAsync("y", "advances the time");
        var reading = three.Store.GetAsync("z");
        Assert.False(reading.IsCompleted);

        deciding.SetResult();
        three.Time.Advance(_moment);
        Assert.True((await first).Succeeded);
        Assert.Null(await reading);
    }

    [Fact]
    public void New_leader_does_not_wait_again_for_a_crashed_caller()
    {
        var three = new ThreeRegions();
        three.Delay(TransactionStepKind.Resolve);
        _ = three.NewStore().WriteAsync(Put("a", "1"), Put("z", "1")).AsTask();
        three.Abandoned.Check(three.Regions.Deadlines, leads: _ => false);
        three.Time.Advance(TimeSpan.FromSeconds(1));
        three.Abandoned.Check(three.Regions.Deadlines, leads: _ => false);
        Assert.True(three.HasRows);

        three.Abandoned.Check(three.Regions.Deadlines, leads: _ => true);

        Assert.False(three.HasRows);
    }

    /// <summary>Such a write makes a learner need recovery points, and a rescue warn about totals.</summary>
    [Fact]
    public async Task Only_a_write_across_regions_leaves_the_mark_of_one()
    {
        var three = new ThreeRegions();
        await three.Store.WriteAsync(Put("a", "1"), Put("b", "1"));
        await three.Store.WriteAsync(Check("a"), Put("b", "2"));
        Assert.DoesNotContain(three.Regions.Deadlines, region => region.Rows.HasHadRows);

        await three.Store.WriteAsync(Put("a", "3"), Put("z", "3"));
        three.Pass(seconds: 20);

        Assert.False(three.HasRows);
        Assert.Equal([true, false, true], three.Regions.Deadlines.Select(region => region.Rows.HasHadRows));
    }

    [Fact]
    public void Intent_is_overdue_while_its_home_does_not_answer()
    {
        var three = new ThreeRegions();
        three.Regions.DelayStep = step => step.Kind != TransactionStepKind.Write && step.FirstKey.Span is [(byte)'a']
            ? new TaskCompletionSource().Task
            : Task.CompletedTask;
        _ = three.NewStore().WriteAsync(Put("a", "1"), Put("z", "1")).AsTask();

        three.Pass(seconds: 9);
        Assert.Empty(three.Abandoned.Overdue);
        three.Pass(seconds: 3);
        Assert.Equal("z", new Bytes(Assert.Single(three.Abandoned.Overdue).Key).ToString());

        three.Regions.DelayStep = _ => Task.CompletedTask;
        three.Pass(seconds: 8);
        Assert.Empty(three.Abandoned.Overdue);
    }
}
