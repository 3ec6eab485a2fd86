using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>
/// Runs the background jobs of a store. If a job fails, the store stops, unless a request to a group caused the
/// failure. One caller at a time.
/// </summary>
internal sealed class StoreJobs : IAsyncDisposable
{
    // Requests fail while there is no quorum, so a failed job is repeated after a delay.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    private readonly StoreEvents _events;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _running = [];

    /// <summary>Creates the jobs of a store. The events receive failures.</summary>
    public StoreJobs(StoreEvents events, TimeProvider time)
    {
        _events = events;
        _time = time;
    }

    /// <summary>Whether the jobs were canceled, because the store stops. Any thread.</summary>
    public bool AreEnded => _stopping.IsCancellationRequested;

    /// <summary>
    /// Runs a job once. The returned task completes when the job ends or the store stops. It never fails.
    /// </summary>
    public Task Start(string name, Func<CancellationToken, Task> job)
    {
        var running = GuardAsync(name, job, _stopping.Token);
        _running.Add(running);
        return running;
    }

    /// <summary>Runs a job immediately and then after each interval.</summary>
    public void StartPeriodic(string name, TimeSpan interval, Func<CancellationToken, Task> job) =>
        _ = Start(name, async stopping =>
        {
            using var timer = new PeriodicTimer(interval, _time);
            do
            {
                await job(stopping).ConfigureAwait(false);
            }
            while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false));
        });

    /// <summary>Cancels all jobs and returns when they have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
        {
            return;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_running).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task GuardAsync(string name, Func<CancellationToken, Task> job, CancellationToken ended)
    {
        var running = RepeatAsync(job, ended);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.Exception?.InnerException is { } cause)
        {
            _events.FailJob(name, cause);
        }
    }

    private async Task RepeatAsync(Func<CancellationToken, Task> job, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await job(ended).ConfigureAwait(false);
                return;
            }
            catch (RaftException)
            {
                // The group has no leader, or another store leads it.
            }
            catch (OperationCanceledException) when (!ended.IsCancellationRequested)
            {
                // The job canceled a request because of its own time limit.
            }

            await Task.Delay(_retryDelay, _time, ended).ConfigureAwait(false);
        }
    }
}
