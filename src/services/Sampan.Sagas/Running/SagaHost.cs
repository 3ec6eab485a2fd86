using Microsoft.Extensions.Hosting;
using Sampan.Connections;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// Executes the sagas with one name in this process: its own, and those of instances that have ended. Any thread.
/// </summary>
internal sealed class SagaHost : IHostedService, IAsyncDisposable
{
    // Until then, another instance that was chosen for a saga can take it.
    private static readonly TimeSpan _timeForOthers = TimeSpan.FromSeconds(1);

    // How long callers wait for the first session.
    private static readonly TimeSpan _startLimit = TimeSpan.FromSeconds(10);

    private readonly SagaContext _context;
    private readonly EtcdSharedSession _shared;
    private readonly AlarmKeys _alarms;
    private readonly BackgroundLoops _loops;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private SagaSession? _current;
    private EtcdKeys? _requests;
    private EtcdKeys? _signals;
    private string? _failure;
    private TaskCompletionSource<SagaSession> _next = NewSession();

    /// <summary>Creates it for the session of the process.</summary>
    public SagaHost(SagaContext context, EtcdSharedSession shared)
    {
        (_context, _shared) = (context, shared);
        _alarms = new AlarmKeys(shared.Connection.Root);
        _loops = new BackgroundLoops(context.Time, context.Logger);
    }

    /// <summary>The session whose sagas this process executes; null while there is none.</summary>
    public SagaSession? Current
    {
        get
        {
            lock (_gate)
            {
                return _current;
            }
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = _loops.Start($"sagas {_context.Keys.Name}", RunAsync);
        _ = _loops.Start($"requests for sagas {_context.Keys.Name}", FollowRequestsAsync);
        if (_context.Calls.HasWaits)
        {
            _ = _loops.Start($"signals for sagas {_context.Keys.Name}", FollowSignalsAsync);
        }

        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (Current is { } session)
        {
            await session.EndAsync(cancellationToken).ConfigureAwait(false);
        }

        await _loops.DisposeAsync().ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _loops.DisposeAsync();

    /// <summary>Returns the current session. Waits until the cluster has accepted one.</summary>
    /// <exception cref="EtcdException">The cluster does not answer.</exception>
    public async Task<SagaSession> SessionAsync(CancellationToken stop)
    {
        Task<SagaSession> session;
        lock (_gate)
        {
            session = _next.Task;
        }

        try
        {
            return await session.WaitAsync(_startLimit, _context.Time, stop).ConfigureAwait(false);
        }
        catch (TimeoutException exception)
        {
            string reason;
            lock (_gate)
            {
                reason = _failure ?? "does its host run?";
            }

            throw new EtcdException(
                $"This instance cannot execute the saga \"{_context.Keys.Name}\" yet: {reason}", exception);
        }
    }

    private static TaskCompletionSource<SagaSession> NewSession() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task RunAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(_context.Time);
        while (true)
        {
            try
            {
                var lease = await _shared.GetAsync(stop).ConfigureAwait(false);
                delay.Reset();
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost, stop);
                await RunAsync(lease, ended.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!stop.IsCancellationRequested)
            {
                // The session is lost.
            }
            catch (EtcdException exception)
            {
                Log.ClusterMissing(_context.Logger, _context.Keys.Name, exception.Message);
                lock (_gate)
                {
                    _failure = exception.Message;
                }

                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private async Task RunAsync(EtcdSession lease, CancellationToken ended)
    {
        var context = _context with { Cluster = new ConnectedCluster(_shared.Connection) { Session = lease } };
        var session = await SagaSession.OpenAsync(context, _alarms, lease.LeaseId, lease.NextNumber(), ended)
            .ConfigureAwait(false);
        try
        {
            Publish(session);
            await FollowInstancesAsync(session, ended).ConfigureAwait(false);
        }
        finally
        {
            Withdraw();
            await session.DisposeAsync().ConfigureAwait(false);
            if (!lease.IsLost)
            {
                await DeleteAsync($"{_context.Keys.Instances}{session.Id}").ConfigureAwait(false);
            }
        }
    }

    private async Task FollowInstancesAsync(SagaSession session, CancellationToken ended)
    {
        var cache = new KeyRangeCache(_shared.Connection, EtcdRange.Prefix(_context.Keys.Instances));
        await using (cache.ConfigureAwait(false))
        {
            IReadOnlyCollection<string> instances = [session.Id];
            var changed = cache.ReadNextAsync(ended);
            var orphaned = session.Orphaned.WaitAsync(ended);

            // The delay before the next takeover; null if none is needed. It can end before the wait for it begins.
            Task? later = null;
            while (!session.IsOutdated)
            {
                await (later is null ? Task.WhenAny(changed, orphaned) : Task.WhenAny(changed, orphaned, later))
                    .ConfigureAwait(false);
                ended.ThrowIfCancellationRequested();
                if (orphaned.IsCompleted)
                {
                    // Not at once, because the reason can be one that remains for a moment.
                    orphaned = session.Orphaned.WaitAsync(ended);
                    later ??= Task.Delay(_timeForOthers, _context.Time, ended);
                    continue;
                }

                var isLast = !changed.IsCompleted;
                if (changed.IsCompleted)
                {
                    var update = await changed.ConfigureAwait(false);
                    instances = [.. update.Keys.All.Keys.Select(key => key[_context.Keys.Instances.Length..])];
                    if (!session.IsRegistered(update.Keys))
                    {
                        // The key was deleted or replaced, so the records of this session can no longer change.
                        return;
                    }

                    changed = cache.ReadNextAsync(ended);
                }

                later = await TryTakeOverAsync(session, instances, isLast).ConfigureAwait(false)
                    ? null
                    : Task.Delay(_timeForOthers, _context.Time, ended);
            }
        }
    }

    private async Task<bool> TryTakeOverAsync(
        SagaSession session, IReadOnlyCollection<string> instances, bool isLast)
    {
        try
        {
            return await session.TakeOverAsync(instances, isLast).ConfigureAwait(false);
        }
        catch (EtcdException exception)
        {
            Log.TakeoverFailed(_context.Logger, _context.Keys.Name, exception.Message);
            return false;
        }
    }

    private async Task FollowRequestsAsync(CancellationToken stop)
    {
        var cache = new KeyRangeCache(_shared.Connection, EtcdRange.Prefix(_context.Keys.Requests));
        await using (cache.ConfigureAwait(false))
        {
            while (true)
            {
                var update = await cache.ReadNextAsync(stop).ConfigureAwait(false);
                SagaSession? session;
                lock (_gate)
                {
                    _requests = update.Keys;
                    session = _current;
                }

                session?.Follow(update.Keys);
            }
        }
    }

    private async Task FollowSignalsAsync(CancellationToken stop)
    {
        var cache = new KeyRangeCache(_shared.Connection, EtcdRange.Prefix(_context.Keys.Signals));
        await using (cache.ConfigureAwait(false))
        {
            while (true)
            {
                var update = await cache.ReadNextAsync(stop).ConfigureAwait(false);
                lock (_gate)
                {
                    _signals = update.Keys;
                    _current?.FollowSignals(update.Keys);
                }
            }
        }
    }

    private void Publish(SagaSession session)
    {
        lock (_gate)
        {
            _current = session;
            if (_requests is not null)
            {
                session.Follow(_requests);
            }

            if (_signals is not null)
            {
                session.FollowSignals(_signals);
            }

            _failure = null;
            _next.TrySetResult(session);
        }
    }

    private void Withdraw()
    {
        lock (_gate)
        {
            (_current, _next) = (null, NewSession());
        }
    }

    // Others take over at once. Without an answer, they do so when the lease ends, or the next session begins.
    private async Task DeleteAsync(string key)
    {
        try
        {
            await _context.Cluster.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(key)), CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (EtcdException exception)
        {
            Log.TakeoverFailed(_context.Logger, _context.Keys.Name, exception.Message);
        }
        catch (ObjectDisposedException)
        {
            // The program has closed the connection first.
        }
    }
}
