using Microsoft.Extensions.Logging;
using Sampan.Base;

namespace Sampan.Connections;

/// <summary>
/// The background loops of one part of a program. If a loop fails, for any reason, the failure is logged, and the loop
/// starts again after a delay. So a loop only catches what it expects, and creates its state when it starts. Any
/// thread.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
/// <param name="ending">Also stops the loops.</param>
internal sealed class BackgroundLoops(TimeProvider time, ILogger logger, CancellationToken ending = default)
    : IAsyncDisposable
{
    /// <summary>The delay after the first failure. It doubles with each further one.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1);

    /// <summary>The longest delay: all instances can fail for the same reason, and each start reads the keys.</summary>
    public static readonly TimeSpan LastDelay = TimeSpan.FromSeconds(32);

    /// <summary>A loop that has not failed for this time works again.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(ending);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly List<Task> _running = [];
    private string? _failure;
    private long _failedTimestamp;

    /// <summary>Which loop has failed in the last minute, and why; null if none has. For health checks.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                return time.GetElapsedTime(_failedTimestamp) < RecoveryTime ? _failure : null;
            }
        }
    }

    /// <summary>
    /// Starts a loop on the thread pool. The returned task never fails. It completes when the loop returns or was
    /// stopped.
    /// </summary>
    public Task Start(string name, Func<CancellationToken, Task> loop)
    {
        lock (_gate)
        {
            var running = RepeatAsync(name, loop, _stopping.Token);
            _running.RemoveAll(static earlier => earlier.IsCompleted);
            _running.Add(running);
            return running;
        }
    }

    /// <summary>Cancels all loops, and returns when they have ended. None starts afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task ended;
        lock (_gate)
        {
            ended = Task.WhenAll(_running);
        }

        await ended.ConfigureAwait(false);
    }

    private async Task RepeatAsync(string name, Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        var delay = FirstDelay;
        while (!stop.IsCancellationRequested)
        {
            var begin = time.GetTimestamp();
            var running = RunAsync(loop, stop);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.IsCompletedSuccessfully || stop.IsCancellationRequested)
            {
                return;
            }

            // A loop that is canceled although it was not stopped has not expected the end of a time limit.
            var cause = running.Exception?.InnerException ?? new TaskCanceledException(running);
            delay = time.GetElapsedTime(begin) < RecoveryTime ? delay : FirstDelay;
            lock (_gate)
            {
                (_failure, _failedTimestamp) = ($"The loop '{name}' has failed: {cause.Message}", time.GetTimestamp());
            }

            // A log that fails too does not end the loop.
            await LogAsync(name, delay, cause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(delay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = Backoff.Next(delay, FirstDelay, LastDelay);
        }
    }

    private async Task LogAsync(string name, TimeSpan delay, Exception cause)
    {
        await Task.CompletedTask.ConfigureAwait(false);
        Log.LoopFailed(logger, name, delay.TotalSeconds, cause);
    }

    private static async Task RunAsync(Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        // The caller of Start can hold a lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await loop(stop).ConfigureAwait(false);
    }
}
