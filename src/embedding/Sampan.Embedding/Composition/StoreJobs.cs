using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>
/// Runs the background jobs of a store, and owns their timers and retries. If a step fails, the store stops, unless a
/// request to a group caused the failure, or the job is optional. Such a step is repeated, and reported if it keeps
/// failing. A trigger that fails always stops the store. Any thread.
/// </summary>
internal sealed class StoreJobs(LocalStore host) : IAsyncDisposable
{
    // Requests fail while there is no quorum, so a failed step is repeated after a delay.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _pauseMin = TimeSpan.FromMilliseconds(1);

    // A timer cannot wait longer.
    private static readonly TimeSpan _pauseMax = TimeSpan.FromDays(49);

    // A job keeps failing if it has done so for this long, without a pause of half this time.
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Name, UInt128 Key), Failures> _failures = new();
    private readonly CancellationTokenSource _stopping = new();

    // Guards the running jobs and their work. Nothing is added after the end.
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Name, UInt128 Key), Task> _running = [];
    private uint _jobs;
    private long _prunedAt;
    private bool _areEnded;

    /// <summary>Is canceled when the store stops.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The names of the jobs that keep failing. The log has their errors.</summary>
    public IEnumerable<string> Failing => _failures.Where(job => job.Value.AreLasting && AreRecent(job.Value))
        .Select(job => job.Key.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    /// <summary>Starts a job. The task completes when the job ends or the store stops.</summary>
    public Task Start(StoreJob job)
    {
        uint key;
        lock (_gate)
        {
            key = ++_jobs;
        }

        return TrackAsync((job.Name, key), () => ObserveAsync(job, key));
    }

    /// <summary>Starts jobs in their order.</summary>
    public void Start(IEnumerable<StoreJob> jobs)
    {
        foreach (var job in jobs)
        {
            _ = Start(job);
        }
    }

    /// <summary>
    /// Begins work for which a step does not wait, such as that for one region. It does nothing while earlier work with
    /// this name and key runs. A failure counts as that of a step, but only the caller repeats the work.
    /// </summary>
    public void Begin(string name, UInt128 key, Func<CancellationToken, Task> work) =>
        _ = TrackAsync((name, key), () => TryAsync(new StoreJob(name, work), key));

    /// <summary>Cancels all jobs and their work, and returns when they have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] running;
        lock (_gate)
        {
            running = [.. _running.Values];
            _areEnded = true;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private async Task TrackAsync((string Name, UInt128 Key) key, Func<Task> run)
    {
        var ended = new TaskCompletionSource();
        lock (_gate)
        {
            if (_areEnded || !_running.TryAdd(key, ended.Task))
            {
                return;
            }
        }

        await run().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _running.Remove(key);
        }

        ended.SetResult();
    }

    // A job whose trigger has failed would never run again.
    private async Task ObserveAsync(StoreJob job, UInt128 key)
    {
        var repeating = RepeatAsync(job, key);
        await repeating.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (repeating.Exception?.InnerException is { } cause && !Stopping.IsCancellationRequested)
        {
            host.Events.FailJob(job.Name, cause);
        }
    }

    private async Task RepeatAsync(StoreJob job, UInt128 key)
    {
        await (job.Needs is { } group ? host.WaitForReplicaAsync(group, Stopping) : Task.CompletedTask)
            .ConfigureAwait(false);
        for (var skips = job.IsDelayed; ; skips = false)
        {
            var (changed, begun) = (job.NextChange?.Invoke(), host.Time.GetTimestamp());
            if (!skips && !await TryAsync(job, key).ConfigureAwait(false))
            {
                await Task.Delay(_retryDelay, host.Time, Stopping).ConfigureAwait(false);
            }
            else if (job is { Interval: null, NextChange: null })
            {
                return;
            }
            else
            {
                await WaitAsync(changed, job.Interval?.Invoke() - host.Time.GetElapsedTime(begun))
                    .ConfigureAwait(false);
            }
        }
    }

    // A step that never waits must not keep the caller of Start, or its thread.
    private Task WaitAsync(Task? changed, TimeSpan? rest)
    {
        var limit = rest is { } pause
            ? new TimeSpan(Math.Clamp(pause.Ticks, _pauseMin.Ticks, _pauseMax.Ticks))
            : Timeout.InfiniteTimeSpan;
        return changed is null
            ? Task.Delay(limit, host.Time, Stopping)
            : ChangeSignal.WaitAsync(changed, limit, host.Time, Stopping);
    }

    // A failure that stops the store cancels the task, so that the job ends.
    private async Task<bool> TryAsync(StoreJob job, UInt128 key)
    {
        var step = StepAsync();
        await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A step without an exception has canceled a request, because of its own time limit.
        var cause = step.Exception?.InnerException;
        if (step.IsCompletedSuccessfully)
        {
            _failures.TryRemove((job.Name, key), out _);
        }
        else if (cause is not null && StopsStore(job, cause))
        {
            host.Events.FailJob(job.Name, cause);
            throw new OperationCanceledException(message: null, cause);
        }
        else if (!Stopping.IsCancellationRequested)
        {
            Count((job.Name, key), cause);
        }

        return step.IsCompletedSuccessfully;

        async Task StepAsync() => await job.Step(Stopping).ConfigureAwait(false);
    }

    private static bool StopsStore(StoreJob job, Exception cause) => cause switch
    {
        InvariantViolationException => true,
        RaftException => false,
        _ => !job.IsOptional,
    };

    private void Count((string Name, UInt128 Key) work, Exception? cause)
    {
        var now = host.Time.GetTimestamp();
        var before = _failures.GetValueOrDefault(work) is { } known && AreRecent(known) ? known : null;
        var first = before?.First ?? now;
        var areLasting = host.Time.GetElapsedTime(first) >= _patience;

        // Without a quorum, the work of all regions fails. One line in the log is enough.
        var isNew = before is null && cause is not (null or RaftException);
        var hasLasted = areLasting && before?.AreLasting == false
            && !Failing.Contains(work.Name, StringComparer.Ordinal);
        _failures[work] = new Failures(first, now, areLasting);
        if (isNew || hasLasted)
        {
            var reason = cause?.Message ?? "a request timed out";
            host.Events.OnRemark($"the job \"{work.Name}\" fails, and is repeated: {reason}");
        }

        // Work that is never repeated, such as that for a removed region, leaves its entry behind.
        lock (_gate)
        {
            if (host.Time.GetElapsedTime(_prunedAt) > _patience)
            {
                _prunedAt = now;
                _failures.Where(one => !AreRecent(one.Value)).ToList().ForEach(one => _failures.TryRemove(one));
            }
        }
    }

    private bool AreRecent(Failures failures) => host.Time.GetElapsedTime(failures.Last) < _patience / 2;

    private sealed record Failures(long First, long Last, bool AreLasting);
}
