using System.Collections.Concurrent;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>
/// Runs the background jobs of a store. If a job fails, the store stops, unless a request to a group caused the
/// failure, or the job is optional. Such a job is repeated, and reported if it keeps failing. One caller at a time.
/// </summary>
internal sealed class StoreJobs : IAsyncDisposable
{
    // Requests fail while there is no quorum, so a failed job is repeated after a delay.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    // A job keeps failing if it has done so for this long, without a pause of half this time.
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Failures> _failures = new(StringComparer.Ordinal);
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

    /// <summary>The names of the jobs that keep failing. The log has their errors. Any thread.</summary>
    public IEnumerable<string> Failing => _failures.Where(job => job.Value.AreLasting && AreRecent(job.Value))
        .Select(job => job.Key).Order(StringComparer.Ordinal);

    /// <summary>
    /// Runs a job once. The returned task completes when the job ends or the store stops. It never fails.
    /// </summary>
    public Task Start(string name, Func<CancellationToken, Task> job, bool isOptional = false)
    {
        var running = GuardAsync(name, job, isOptional, _stopping.Token);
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
                _failures.TryRemove(name, out _);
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

    private async Task GuardAsync(
        string name, Func<CancellationToken, Task> job, bool isOptional, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            var running = RunAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.IsCompletedSuccessfully)
            {
                _failures.TryRemove(name, out _);
                return;
            }

            // A job without an exception has canceled a request, because of its own time limit.
            var cause = running.Exception?.InnerException;
            if (cause is not (null or RaftException) && !isOptional)
            {
                _events.FailJob(name, cause);
                return;
            }

            Count(name, cause);
            await Task.Delay(_retryDelay, _time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task RunAsync() => await job(ended).ConfigureAwait(false);
    }

    private void Count(string name, Exception? cause)
    {
        var now = _time.GetTimestamp();
        var before = _failures.GetValueOrDefault(name) is { } known && AreRecent(known) ? known : null;
        var first = before?.First ?? now;
        var areLasting = _time.GetElapsedTime(first) >= _patience;
        _failures[name] = new Failures(first, now, areLasting);
        if (before is null ? cause is not (null or RaftException) : areLasting && !before.AreLasting)
        {
            _events.OnRemark($"the job \"{name}\" fails, and is repeated: {cause?.Message ?? "a request timed out"}");
        }
    }

    private bool AreRecent(Failures failures) => _time.GetElapsedTime(failures.Last) < _patience / 2;

    private sealed record Failures(long First, long Last, bool AreLasting);
}
