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
        await using (scope.ConfigureAwait(false))
        {
            scope.ServiceProvider.GetRequiredService<LeaderScope>().Leadership =
                new Leadership(@lock.Name, handle.FencingToken, shard);
            var service = scope.ServiceProvider.GetRequiredService<T>();
            using var end = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken, stoppingToken);
            await service.StartAsync(end.Token).ConfigureAwait(false);
            var work = service.ExecuteTask ?? Task.CompletedTask;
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
    }

    private async Task StopAsync(T service, Task work, LockHandle handle)
    {
        if (handle.IsLost)
        {
            Log.ServiceLost(logger, typeof(T).Name, @lock.Name);
        }

        // The lock is kept as long as the service runs. Otherwise another instance would do the same work meanwhile.
        var stopped = WaitForEndAsync(service, work);
        await stopped.WaitAsync(handOverTime, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopped.IsCompleted && !handle.IsLost)
        {
            var text = $"{typeof(T).Name} has not stopped within {handOverTime} on {Environment.MachineName}, so no "
                + $"other instance gets the lock {@lock.Name}. If the service hangs, restart the process "
                + $"{Environment.ProcessId}.";
            await new HandOverAlarm(@lock.Provider.Connection, name, handle, logger).RaiseUntilAsync(stopped, text)
                .ConfigureAwait(false);
        }

        await stopped.ConfigureAwait(false);
        if (!handle.IsLost)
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

    // A service can override StopAsync with a method that throws, or that returns before the work has ended.
    private static async Task WaitForEndAsync(T service, Task work)
    {
        try
        {
            await service.StopAsync(CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
