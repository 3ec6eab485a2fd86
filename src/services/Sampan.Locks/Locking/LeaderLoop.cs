using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Locking;

/// <summary>Runs a background service while this process holds a lock.</summary>
/// <typeparam name="T">The background service.</typeparam>
internal sealed class LeaderLoop<T>(
    string name, EtcdLock @lock, int shard, TimeSpan handOverTime, IServiceScopeFactory scopes, ILogger logger)
    where T : BackgroundService
{
    private readonly TimeProvider _time = @lock.Provider.Connection.Time;

    /// <summary>
    /// Waits for the lock and runs a new service each time. Ends when it is canceled, or with the exception of a
    /// service that has failed.
    /// </summary>
    public async Task RunAsync(CancellationToken stoppingToken)
    {
        var delay = new RetryDelay(_time);
        string? failure = null;
        while (!stoppingToken.IsCancellationRequested)
        {
            LockHandle? handle;
            try
            {
                handle = await @lock.TakeAsync(Timeout.InfiniteTimeSpan, stoppingToken).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                if (!string.Equals(exception.Message, failure, StringComparison.Ordinal))
                {
                    failure = exception.Message;
                    Log.LockUnavailable(logger, typeof(T).Name, @lock.Name, failure);
                }

                await delay.WaitAsync(stoppingToken).ConfigureAwait(false);
                continue;
            }

            if (handle is not null)
            {
                delay.Reset();
                failure = null;
                await using (handle.ConfigureAwait(false))
                {
                    @lock.Provider.Metrics.Add(name, 1);
                    try
                    {
                        await LeadAsync(handle, stoppingToken).ConfigureAwait(false);
                    }
                    finally
                    {
                        @lock.Provider.Metrics.Add(name, -1);
                    }
                }
            }
        }
    }

    private async Task LeadAsync(LockHandle handle, CancellationToken stoppingToken)
    {
        Log.ServiceStarts(logger, typeof(T).Name, @lock.Name, handle.FencingToken);
        var scope = scopes.CreateAsyncScope();
        var work = Task.CompletedTask;
        try
        {
            scope.ServiceProvider.GetRequiredService<LeaderScope>().Leadership =
                new Leadership(@lock.Name, handle.FencingToken, shard);
            var service = scope.ServiceProvider.GetRequiredService<T>();
            using var end = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stoppingToken);
            await service.StartAsync(end.Token).ConfigureAwait(false);
            work = service.ExecuteTask ?? work;
            await work.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompletedSuccessfully)
            {
                // Without the lock, another instance would repeat the work.
                Log.ServiceEnded(logger, typeof(T).Name, @lock.Name);
                await Task.Delay(Timeout.InfiniteTimeSpan, _time, end.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await StopAsync(service, work, handle).ConfigureAwait(false);
        }
        finally
        {
            if (work.IsCompleted)
            {
                await scope.DisposeAsync().ConfigureAwait(false);
            }
            else
            {
                _ = EndLaterAsync(scope, work);
            }
        }
    }

    private async Task StopAsync(T service, Task work, LockHandle handle)
    {
        var isLost = handle.IsLost;
        if (isLost)
        {
            Log.ServiceLost(logger, typeof(T).Name, @lock.Name);
        }

        // Other instances do not wait for a lock that is lost.
        using var limit = new CancellationTokenSource(isLost ? Timeout.InfiniteTimeSpan : handOverTime, _time);
        await service.StopAsync(limit.Token).ConfigureAwait(false);
        if (!work.IsCompleted)
        {
            Log.StillRuns(logger, typeof(T).Name, @lock.Name, handOverTime);
        }
        else if (!handle.IsLost)
        {
            // If the service has failed, the host reports it.
            await work.ConfigureAwait(false);
        }
        else if (work.IsFaulted)
        {
            // The reason can be a receiver that refused the token. The next leader continues.
            Log.FailedAfterLoss(logger, typeof(T).Name, @lock.Name, work.Exception?.InnerException);
        }
    }

    // The object still uses the services of its scope.
    private async Task EndLaterAsync(AsyncServiceScope scope, Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (work.IsFaulted)
        {
            Log.FailedAfterLoss(logger, typeof(T).Name, @lock.Name, work.Exception?.InnerException);
        }

        await scope.DisposeAsync().ConfigureAwait(false);
    }
}
