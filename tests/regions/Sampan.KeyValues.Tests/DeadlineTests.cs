using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: no loop retries a write after the request timeout, which is five seconds here.</summary>
public sealed class DeadlineTests
{
    [Fact]
    public async Task Write_whose_sessions_keep_ending_times_out()
    {
        var three = new ThreeRegions();
        var refusals = 0;
        three.Regions.Refuse = command =>
        {
            if (!RequestFormat.TryReadCommand(command.Span, out _) || refusals == 100)
            {
                return null;
            }

            refusals++;
            three.Time.Advance(TimeSpan.FromSeconds(1));
            return new RaftException(RaftErrorCode.SessionEnded, RequestOutcome.NotApplied, "the session was evicted");
        };

        await AssertTimedOutAsync(three.Store.WriteAsync(Add("a", 1)).AsTask());

        Assert.Equal(5, refusals);
        three.Regions.Refuse = _ => null;
        await three.Store.WriteAsync(Add("a", 1));
        Assert.Equal("a=1", await three.ListAsync());
    }

    [Fact]
    public async Task Late_step_of_a_write_waits_for_a_moving_key_only_until_the_deadline_of_the_write()
    {
        var three = new ThreeRegions();
        var prepare = three.Delay(TransactionStepKind.Prepare);
        var writing = three.Store.WriteAsync(Add("b", -1), Add("z", 1)).AsTask();
        three.Regions.Prepare(0, 1, KeyRange.Between("b"u8.ToArray(), "h"u8.ToArray()));
        three.Step(milliseconds: 4_000);
        prepare.SetResult();

        three.Step(milliseconds: 900);
        Assert.False(writing.IsCompleted);
        three.Step(milliseconds: 200);

        Assert.True(writing.IsCompleted);
        await AssertTimedOutAsync(writing);
        three.Regions.Finish(0);
        Assert.False(three.Regions.HasIntents);
        Assert.Empty(await three.ListAsync());
    }

    private static async Task AssertTimedOutAsync(Task writing)
    {
        var failure = await Assert.ThrowsAsync<RaftException>(() => writing);
        Assert.Equal(RaftErrorCode.TimedOut, failure.Code);
        Assert.Equal(RequestOutcome.NotApplied, failure.Outcome);
    }
}
