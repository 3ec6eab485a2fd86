using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Testing;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: additions share a key without changing any outcome, and no request for that key starves.</summary>
public sealed class BusyKeyTests
{
    private int _homes;

    // The first use removes the context of the test, so that everything runs on its thread.
    private ThreeRegions Three
    {
        get
        {
            if (field is null)
            {
                field = new ThreeRegions();
                field.Regions.ShareKeys();
            }

            return field;
        }
    }

    [Theory]
    [InlineData(-30, 30, null, true)]
    [InlineData(-50, 50, null, null)]
    [InlineData(-41, 0, null, null)]
    [InlineData(-1, 111, null, false)]
    [InlineData(1, null, 110, true)]
    [InlineData(1, null, 109, null)]
    [InlineData(1, null, 39, false)]
    [InlineData(long.MaxValue - 110, null, null, true)]
    [InlineData(long.MaxValue - 109, null, null, null)]
    public async Task Addition_waits_only_if_an_outcome_depends_on_the_order(
        long amount, int? least, int? most, bool? succeeds)
    {
        await Three.Store.PutAsync("z", "100");
        Begin(Add("z", -60).IfAtLeast(60));
        Begin(Add("z", 10));
        var addition = least is { } low ? Add("z", amount).IfAtLeast(low)
            : most is { } high ? Add("z", amount).IfAtMost(high)
            : Add("z", amount);

        var across = Three.NewStore().WriteAsync(Put("b", "1"), addition).AsTask();

        Assert.Equal(succeeds, across.IsCompleted ? (await across).Succeeded : null);
    }

    [Fact]
    public async Task Only_an_operation_that_needs_more_than_a_number_waits()
    {
        await Three.Store.PutAsync("y", "1", TimeSpan.FromHours(1));
        Begin(Add("y", 1));
        Begin(Add("z", 1));
        KeyWrite[][] writes =
        [
            [Add("z", 1).ReturnPrevious()], [Add("z", 1).IfPresent()], [Add("z", 1).IfAbsent()],
            [Check("z").IfRevision(1)], [Add("z", 1).ExpireAfter(TimeSpan.FromHours(1))], [Put("z", "5")],
            [Add("y", 1)],
        ];

        Assert.All(writes, write => Assert.False(Three.NewStore().WriteAsync(write).AsTask().IsCompleted));
        Assert.True(Three.NewStore().WriteAsync(Add("z", 1)).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Checks_and_several_operations_on_one_key_share_it()
    {
        await Three.Store.PutAsync("z", "100");
        var first = Begin(Add("z", -60), Add("z", 50).IfAtLeast(30));
        var check = Begin(Check("z").IfAtLeast(85));

        var second = Three.NewStore().WriteAsync(Put("b", "1"), Add("z", -5), Check("z").IfAtLeast(0)).AsTask();
        Assert.True(second.IsCompletedSuccessfully);
        Assert.False(Three.NewStore().WriteAsync(Add("z", -1)).AsTask().IsCompleted);

        first.SetResult();
        check.SetResult();
        Assert.Equal("a0=1 a1=1 b=1 z=85", await Three.ListAsync());
    }

    [Theory]
    [InlineData("sold out")]
    [InlineData("deleted")]
    [InlineData("taken")]
    public async Task Refusals_share_their_key_with_each_other_and_with_reads(string kind)
    {
        await Three.Store.PutAsync("z", "0");
        var order = kind switch
        {
            "sold out" => Add("z", -1).IfAtLeast(1),
            "deleted" => Add("y", -1).IfPresent(),
            _ => Put("z", "mine").IfAbsent(),
        };
        Three.Delay(TransactionStepKind.Probe);
        Assert.False(Three.NewStore().WriteAsync(Put("a", "1"), order).AsTask().IsCompleted);

        var second = Three.NewStore().WriteAsync(Put("b", "1"), order).AsTask();

        Assert.True(second.IsCompletedSuccessfully);
        Assert.Equal(1, (await second).FailedCondition);
        Assert.True(ReadAsync(ReadConsistency.Linearizable).IsCompletedSuccessfully);
        Assert.False(Three.NewStore().WriteAsync(Add(order.Operation.Key.ToArray(), 1)).AsTask().IsCompleted);
    }

    [Fact]
    public async Task Revision_of_a_local_read_ends_with_each_addition()
    {
        var first = Three.Delay(TransactionStepKind.Resolve);
        await Three.NewStore().WriteAsync(Put("a", "1"), Add("z", 1));
        await Three.Store.WriteAsync(Add("z", 10));
        await Three.Store.WriteAsync(Add("z", 10));
        var seen = (await ReadAsync(ReadConsistency.Local)).Found[0];

        first.SetResult();

        Assert.Equal("20", $"{new Bytes(seen.Value)}");
        Assert.False((await Three.Store.WriteAsync(Put("z", "0").IfRevision(seen.Revision))).Succeeded);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_waits_for_all_additions_and_later_ones_wait_for_it(bool scans)
    {
        var first = Begin(Add("z", 1));
        var reading = ReadAsync(ReadConsistency.Linearizable, scans ? RegionFormat.Scan("x"u8, [], 9) : null);
        var second = Begin(Add("z", 10));
        first.SetResult();
        Three.Step(milliseconds: 10);
        var later = Three.NewStore(Three.Time).WriteAsync(Put("b", "1"), Add("z", 100)).AsTask();
        Three.Step(milliseconds: 10);
        Assert.False(reading.IsCompleted || later.IsCompleted);

        second.SetResult();
        Three.Step(milliseconds: 20);

        Assert.True(reading.IsCompleted && later.IsCompleted);
        Assert.Equal("11", $"{new Bytes((await reading).Found[0].Value)}");
        Assert.Equal("111", $"{(await Three.Store.GetAsync("z"))?.Value}");
    }

    [Fact]
    public async Task Scan_that_waits_for_an_unavailable_home_delays_no_other_key()
    {
        Begin(Add("z", 1));
        await Three.Store.WriteAsync(Add("z", 10));
        Three.Regions.TimeTicks += TimeSpan.TicksPerMinute;
        await Three.Store.PutAsync("y", "0");

        var reading = ReadAsync(ReadConsistency.Linearizable, RegionFormat.Scan("x"u8, [], 9));
        var time = new ManualTime();
        time.Advance(TimeSpan.FromMinutes(1));

        Assert.True(Three.NewStore(time).WriteAsync(Put("b", "1"), Add("y", 1)).AsTask().IsCompletedSuccessfully);
        Assert.False(reading.IsCompleted);
    }

    /// <summary>Each write of the stream begins before the previous one ends.</summary>
    [Theory]
    [InlineData("flag")]
    [InlineData("across")]
    [InlineData("prefix")]
    public void Distant_caller_gets_its_turn_in_a_stream_of_writes(string kind)
    {
        var (distant, near) = (Three.NewStore(Three.Time, TimeSpan.FromMilliseconds(150)), Three.Store);
        Three.Regions.DelayStep = step => step.Kind == TransactionStepKind.Decide
            ? DistantRegions.PassAsync(TimeSpan.FromMilliseconds(25), Three.Time)
            : Task.CompletedTask;
        Task? request = null;
        for (var i = 0; i < 400 && request?.IsCompleted != true; i++)
        {
            _ = near.WriteAsync(Put($"a{i}", "1"), kind is "prefix" ? Put($"z/{i % 9}", "1") : Check("z")).AsTask();
            request ??= i < 10 ? null : kind switch
            {
                "flag" => distant.PutAsync("z", "frozen").AsTask(),
                "across" => distant.WriteAsync(Put("b", "1"), Put("z", "frozen")).AsTask(),
                _ => distant.DeleteRangeAsync("z/", "z0").AsTask(),
            };
            Three.Step(milliseconds: 10);
        }

        Assert.True(request?.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Twice_the_possible_load_on_one_key_does_not_lower_the_rate()
    {
        await Three.Store.WriteAsync(Put("a", "0"), Put("z", "0"));
        Three.Regions.JoinsRequests = true;
        Three.Regions.DelayStep = step => step.Kind == TransactionStepKind.Decide
            ? DistantRegions.PassAsync(TimeSpan.FromMilliseconds(20), Three.Time)
            : Task.CompletedTask;
        var writes = new List<Task>();
        for (var i = 0; i < 1500; i++)
        {
            writes.Add(Three.Store.WriteAsync(Put("a", $"{i}"), Put("z", $"{i}")).AsTask());
            Three.Step(milliseconds: 10);
        }

        Assert.InRange(writes.Count(write => write.IsCompletedSuccessfully), 700, 750);
        Assert.All(writes[..1000], write => Assert.True(write.IsCompleted));
    }

    [Fact]
    public void Overload_without_a_busy_key_names_no_key()
    {
        Three.Regions.JoinsRequests = true;
        Three.Regions.DelayStep = step => step.Kind == TransactionStepKind.Decide
            ? DistantRegions.PassAsync(TimeSpan.FromMilliseconds(600), Three.Time)
            : Task.CompletedTask;
        var writes = Enumerable.Range(0, 5000)
            .Select(i => Three.Store.WriteAsync(Put($"a{i}", "1"), Put($"z{i}", "1")).AsTask()).ToArray();

        Three.Step(milliseconds: 5000);

        var refusal = Assert.IsType<RaftException>(writes[^1].Exception?.InnerException);
        Assert.Equal(RequestOutcome.NotApplied, refusal.Outcome);
        Assert.Contains("sends more of them", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_has_a_limited_number_of_intents()
    {
        var deciding = new TaskCompletionSource();
        var decisions = 0;
        Three.Regions.DelayStep = step =>
        {
            // A write whose home is the busy key takes no intent for it.
            decisions += step is { Kind: TransactionStepKind.Decide, Home.Span: [(byte)'a', ..] } ? 1 : 0;
            return step.Kind == TransactionStepKind.Decide ? deciding.Task : Task.CompletedTask;
        };

        for (var i = 0; i < 2100; i++)
        {
            _ = Three.NewStore().WriteAsync(Put($"a{i}", "1"), Add("z", 1)).AsTask();
        }

        Assert.Equal(2048, decisions);
    }

    [Fact]
    public async Task Write_is_divided_again_while_the_next_chunk_moves()
    {
        await Three.Store.WriteAsync(Add("q", 1), Add("z", 1));
        Three.Regions.Move(2, 3, "y", end: null);
        Three.Regions.Prepare(2, 3, Base.KeyRange.Between("x"u8.ToArray(), "y"u8.ToArray()));

        var transfer = Three.Store.WriteAsync(Add("q", -1), Add("z", 1)).AsTask();
        Three.Step(milliseconds: 100);

        Assert.True(transfer.IsCompletedSuccessfully);
    }

    // Returns what lets the write commit.
    private TaskCompletionSource Begin(params KeyWrite[] operations)
    {
        var deciding = Three.Delay(TransactionStepKind.Decide);
        var home = Enumerable.Repeat(Put($"a{_homes++}", "1"), operations.Length);
        _ = Three.NewStore().WriteAsync([.. home, .. operations]).AsTask();
        return deciding;
    }

    private async Task<RegionResult> ReadAsync(ReadConsistency consistency, byte[]? query = null)
    {
        var region = Three.Regions.Open(TestRegions.Id(2));
        var read = await IntentReads.ReadAsync(
            region, query ?? RegionFormat.Get("z"u8), consistency, Three.Time, default);
        return RegionResult.TryDecode(read.Answer)!;
    }
}
