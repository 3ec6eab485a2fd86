using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Sampan.Connections;
using Sampan.Persistence;

namespace Sampan.Running;

/// <summary>
/// Runs the sagas with one name in this process: it finds those that are due, and claims them. Any thread.
/// </summary>
internal sealed class SagaHost : IHostedService, IAsyncDisposable
{
    private const int FailingMax = 1000;
    private const int ClockReadingsMax = 5;

    // How long callers wait until the instance is ready: briefly if something prevents that, and longer for a first
    // attempt, which may create the key-value store or move sagas.
    private static readonly TimeSpan _startLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _firstAttemptLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _beatInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _runnerLife = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _clockErrorMax = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _leaveTime = TimeSpan.FromSeconds(2);

    private readonly BackgroundLoops _loops;
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Signal _reconnected;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private string? _failure;
    private int _failing;

    /// <summary>Creates it. Nothing runs before its start.</summary>
    public SagaHost(SagaContext context)
    {
        Context = context;
        Running = new RunningSagas(context, _ending.Token, _lost.Token);
        Due = new DueSagas(context, Running);
        _loops = new BackgroundLoops(context.Time, context.Logger, _ending.Token);
        _reconnected = new Signal(context.Time);
    }

    /// <summary>What all sagas with this name share.</summary>
    public SagaContext Context { get; }

    /// <summary>The sagas that this instance has claimed.</summary>
    public RunningSagas Running { get; }

    /// <summary>Finds the sagas that are due.</summary>
    public DueSagas Due { get; }

    /// <summary>The sagas of all instances that have an alarm, up to a limit.</summary>
    public int Failing
    {
        get
        {
            lock (_gate)
            {
                return _failing;
            }
        }
    }

    private string? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure;
            }
        }
    }

    private ISagaStorage Storage => Context.Store.Storage;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = _loops.Start($"start of the sagas {Context.Keys.Name}", PrepareAsync);
        return Task.CompletedTask;
    }

    /// <summary>Accepts calls without any loop in the background. The caller then drives <see cref="Due"/>.</summary>
    public void StartWithoutLoops() => _ready.TrySetResult();

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await EndLoopsAsync().ConfigureAwait(false);
        await Running.Owners.WhenIdleAsync().WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisposeAsync().ConfigureAwait(false);
        if (_ready.Task.IsCompleted)
        {
            // Without an answer, the key expires.
            using var limit = new CancellationTokenSource(_leaveTime, Context.Time);
            await ((Task)Storage.WriteAsync([KeyOperation.Delete(Context.RunnerKey)], limit.Token))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await EndLoopsAsync().ConfigureAwait(false);
        await _lost.CancelAsync().ConfigureAwait(false);
        await Running.Owners.WhenIdleAsync().ConfigureAwait(false);
        Context.Waiters.WakeAll();
    }

    /// <summary>
    /// Returns when the sagas are in the key-value store, and this instance knows the cluster's time.
    /// </summary>
    /// <exception cref="EtcdException">That takes too long. The caller can retry.</exception>
    public async ValueTask RequireReadyAsync(CancellationToken stop)
    {
        for (var waited = TimeSpan.Zero; !_ready.Task.IsCompleted; waited += _startLimit)
        {
            stop.ThrowIfCancellationRequested();
            if (waited >= (Failure is null ? _firstAttemptLimit : _startLimit))
            {
                throw NotReady();
            }

            await _ready.Task.WaitAsync(_startLimit, Context.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Throws at once if something is known to prevent the start. A relay must not wait for that, because it would keep
    /// the outbox from instances that can execute its rows.
    /// </summary>
    public void RequireNoObstacle()
    {
        if (!_ready.Task.IsCompleted && Failure is not null)
        {
            throw NotReady();
        }
    }

    /// <summary>Throws if no watch would wake a caller that waits for a saga.</summary>
    public void RequireWatching()
    {
        if (_lost.IsCancellationRequested)
        {
            throw new EtcdException(
                $"This instance has stopped. The saga \"{Context.Keys.Name}\" continues on another one.",
                StatusCode.Unavailable);
        }
    }

    private EtcdException NotReady() => new(
        $"This instance cannot use the saga \"{Context.Keys.Name}\" yet: "
        + (Failure ?? "its host has not started, or the cluster is slow."),
        StatusCode.Unavailable);

    private async Task EndLoopsAsync()
    {
        await _ending.CancelAsync().ConfigureAwait(false);
        await _loops.DisposeAsync().ConfigureAwait(false);
        await Due.Reads.WhenIdleAsync().ConfigureAwait(false);
    }

    private async Task PrepareAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(Context.Time);
        while (await TryPrepareAsync(stop).ConfigureAwait(false) is { } reason)
        {
            lock (_gate)
            {
                if (!string.Equals(_failure, reason, StringComparison.Ordinal))
                {
                    Log.NotReady(Context.Logger, Context.Keys.Name, reason);
                }

                _failure = reason;
            }

            await delay.WaitAsync(stop).ConfigureAwait(false);
        }

        var name = Context.Keys.Name;
        _ = _loops.Start($"watch of the sagas {name}", ended => RetryAsync(WatchAsync, ended));
        _ = _loops.Start($"due sagas {name}", ClaimAsync);
        _ = _loops.Start($"instance of the sagas {name}", ended => RetryAsync(BeatAsync, ended));
        _ = _loops.Start($"restored sagas {name}", ended => RetryAsync(FollowRestoresAsync, ended));
        _ready.TrySetResult();
    }

    // Returns why the instance is not ready.
    private async Task<string?> TryPrepareAsync(CancellationToken stop)
    {
        try
        {
            // The migration cannot be reversed, so it needs a cluster in which this version can run the sagas.
            await Storage.WatchAsync(Context.Keys.Buckets, stop).FirstAsync(stop).ConfigureAwait(false);
        }
        catch (EtcdException failure)
        {
            return failure.Code == StatusCode.PermissionDenied
                ? failure.Message
                : $"it needs the key-value store of Sampan 0.5 or later. {failure.Message}";
        }

        try
        {
            await LearnTimeAsync(stop).ConfigureAwait(false);
            var obstacle = await Context.Environment.Cluster.TryMigrateAsync(Context.Store, stop).ConfigureAwait(false);
            await Context.ReadRestoredAsync(stop).ConfigureAwait(false);
            return obstacle;
        }
        catch (EtcdException failure)
        {
            return failure.Message;
        }
    }

    private async Task RetryAsync(Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        var delay = new RetryDelay(Context.Time);
        while (true)
        {
            var begin = Context.Time.GetTimestamp();
            try
            {
                await loop(stop).ConfigureAwait(false);
            }
            catch (EtcdException failure)
            {
                Log.ClusterMissing(Context.Logger, Context.Keys.Name, failure.Message);
            }

            if (Context.Time.GetElapsedTime(begin) > _beatInterval)
            {
                delay.Reset();
            }

            await delay.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var changed in Storage.WatchAsync(Context.Keys.Buckets, stop).ConfigureAwait(false))
        {
            if (Due.Note(changed))
            {
                Context.Waiters.WakeAll();
                _reconnected.Set();
            }
        }
    }

    private async Task ClaimAsync(CancellationToken stop)
    {
        while (true)
        {
            // Timers ignore fractions of a millisecond, and the clock can be corrected meanwhile.
            var rest = Due.Begin(stop) - Context.Clock.Now ?? _beatInterval;
            var delay = Math.Clamp(Math.Ceiling(rest.TotalMilliseconds), 1, _beatInterval.TotalMilliseconds);
            await Context.Schedule.Changed.WaitAsync(TimeSpan.FromMilliseconds(delay), stop).ConfigureAwait(false);
        }
    }

    private async Task BeatAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_beatInterval, Context.Time, stop).ConfigureAwait(false);
            await RegisterAsync(stop).ConfigureAwait(false);
            var alarms = await Storage.ScanAsync(KeySpan.Prefix(Context.Keys.Alarms), FailingMax, isBack: false, stop)
                .ConfigureAwait(false);
            lock (_gate)
            {
                _failing = alarms.Count;
            }
        }
    }

    // A slow request leaves a wrong clock wrong by its duration, and waits would then time out early by that much.
    private async Task LearnTimeAsync(CancellationToken stop)
    {
        for (var reading = 0; reading < ClockReadingsMax; reading++)
        {
            if (await RegisterAsync(stop).ConfigureAwait(false) <= _clockErrorMax)
            {
                return;
            }
        }
    }

    // The expiry time of the key is a reading of the cluster's clock. Returns its uncertainty; null without a reading.
    private async Task<TimeSpan?> RegisterAsync(CancellationToken stop)
    {
        var sent = Context.Time.GetTimestamp();
        var put = KeyOperation.Put(Context.RunnerKey, []) with { Life = _runnerLife };
        var revision = await Storage.WriteAsync([put], stop).ConfigureAwait(false);
        var answered = Context.Time.GetTimestamp();
        if (await Storage.ReadAsync(Context.RunnerKey, stop).ConfigureAwait(false) is { ExpiresAt: { } end } stored
            && stored.Revision == revision)
        {
            Context.Clock.Correct(end - _runnerLife, sent, answered);
            return Context.Time.GetElapsedTime(sent, answered);
        }

        return null;
    }

    // A restore also interrupts the watch, which then reports all keys.
    private async Task FollowRestoresAsync(CancellationToken stop)
    {
        while (true)
        {
            var restored = await Context.ReadRestoredAsync(stop).ConfigureAwait(false);
            await RestoredSagas.EnsurePausedAsync(Context.Store, restored, stop).ConfigureAwait(false);
            await _reconnected.WaitAsync(_beatInterval, stop).ConfigureAwait(false);
        }
    }
}
