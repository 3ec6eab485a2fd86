using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.EtcdClient.Tests;

/// <summary>Purpose: no failure ends a background loop silently.</summary>
public sealed class BackgroundLoopsTests : IDisposable
{
    private readonly Task _never = new TaskCompletionSource().Task;
    private readonly EarlyTime _time = new();
    private readonly LogLines _lines = new();
    private readonly ILoggerFactory _logs;
    private readonly BackgroundLoops _loops;

    public BackgroundLoopsTests()
    {
        _logs = _lines.Factory();
        _loops = new BackgroundLoops(_time, _logs.CreateLogger("loops"));
    }

    public void Dispose() => _logs.Dispose();

    [Fact]
    public async Task A_failed_loop_is_reported_and_starts_again()
    {
        var starts = 0;
        var runsAgain = new TaskCompletionSource();
        _ = _loops.Start("instances of cart", async stop =>
        {
            if (++starts == 1)
            {
                throw new FormatException("no number: x");
            }

            runsAgain.SetResult();
            await _never.WaitAsync(stop);
        });
        await _lines.WhenAsync("the loop 'instances of cart' has failed, and starts again in 1 s");
        await _time.ElapseAsync(BackgroundLoops.FirstDelay);
        await runsAgain.Task;
        Assert.Contains("'instances of cart'", _loops.Failure, StringComparison.Ordinal);
        Assert.Contains("no number: x", _loops.Failure, StringComparison.Ordinal);

        _ = _never.WaitAsync(BackgroundLoops.RecoveryTime, _time);
        await _time.ElapseAsync(BackgroundLoops.RecoveryTime);
        Assert.Null(_loops.Failure);
        await _loops.DisposeAsync();
        Assert.Equal(2, starts);
    }

    [Fact]
    public async Task The_delay_doubles_until_the_loop_has_run_for_a_minute()
    {
        var starts = 0;
        _ = _loops.Start("x", stop => ++starts == 8
            ? _never.WaitAsync(BackgroundLoops.RecoveryTime, _time, stop)
            : throw new InvalidOperationException("wrong"));
        foreach (var seconds in new[] { 1, 2, 4, 8, 16, 32, 32 })
        {
            await _time.ElapseAsync(TimeSpan.FromSeconds(seconds));
        }

        await _time.ElapseAsync(BackgroundLoops.RecoveryTime);
        await _time.ElapseAsync(BackgroundLoops.FirstDelay);
        await _loops.DisposeAsync();
        Assert.Equal(
            ["1", "2", "4", "8", "16", "32", "32", "1"],
            _lines.All.Take(8).Select(line => line.Split(' ')[^2]));
    }

    [Fact]
    public async Task A_time_limit_that_the_loop_did_not_expect_is_a_failure()
    {
        _ = _loops.Start("x", _ => throw new OperationCanceledException());
        await _lines.WhenAsync("the loop 'x' has failed");
        Assert.NotNull(_loops.Failure);
        await _loops.DisposeAsync();
    }

    [Fact]
    public async Task A_loop_that_returns_does_not_start_again()
    {
        var starts = 0;
        await _loops.Start("x", _ =>
        {
            starts++;
            return Task.CompletedTask;
        });
        await _loops.DisposeAsync();
        Assert.Equal(1, starts);
    }

    [Fact]
    public async Task The_end_waits_for_the_loops_and_expects_their_failures()
    {
        var (running, canceled, mayEnd) =
            (new TaskCompletionSource(), new TaskCompletionSource(), new TaskCompletionSource());
        _ = _loops.Start("x", async stop =>
        {
            running.SetResult();
            await _never.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            canceled.SetResult();
            await mayEnd.Task;
            throw new ObjectDisposedException("the connection");
        });
        await running.Task;
        var end = _loops.DisposeAsync().AsTask();
        await canceled.Task;
        Assert.False(end.IsCompleted);
        mayEnd.SetResult();
        await end;
        Assert.Empty(_lines.All);

        await _loops.Start("late", _ => throw new InvalidOperationException("started after the end"));
        Assert.Empty(_lines.All);
    }
}
