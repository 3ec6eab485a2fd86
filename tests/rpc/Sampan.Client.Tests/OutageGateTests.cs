using Sampan.Calls;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing;

namespace Sampan.Client.Tests;

/// <summary>Purpose: without a cluster, only one call of the cache at a time waits for its timeout.</summary>
public sealed class OutageGateTests
{
    [Fact]
    public async Task After_three_failures_calls_fail_at_once_until_a_trial_succeeds()
    {
        var (time, calls) = (new ManualTime(), 0);
        var gate = new OutageGate(time);
        for (var i = 0; i < 10; i++)
        {
            await Assert.ThrowsAsync<RaftException>(() => gate.CallAsync(FailAsync));
        }

        time.Advance(TimeSpan.FromSeconds(1));
        var answer = new TaskCompletionSource<int>();
        var trial = gate.CallAsync(() => new ValueTask<int>(answer.Task));
        await Assert.ThrowsAsync<RaftException>(() => gate.CallAsync(FailAsync));
        Assert.Equal(3, calls);

        answer.SetResult(1);
        Assert.Equal((1, 2), (await trial, await gate.CallAsync(() => ValueTask.FromResult(2))));

        ValueTask<int> FailAsync()
        {
            calls++;
            throw new RaftException(RaftErrorCode.Unavailable, RequestOutcome.Unknown, "no member answers");
        }
    }
}
