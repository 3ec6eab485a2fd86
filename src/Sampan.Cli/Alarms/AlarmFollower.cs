using Sampan.Receivers;

namespace Sampan.Cli.Alarms;

/// <summary>Writes a line when an alarm begins, changes its first causes, or ends.</summary>
internal static class AlarmFollower
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    /// <summary>Runs until it is canceled. While the cluster does not answer, it waits.</summary>
    /// <param name="connection">The cluster.</param>
    /// <param name="write">Writes a line.</param>
    /// <param name="report">
    /// Is told once why the alarms cannot be read, because silence would mean that there are none. It can throw.
    /// </param>
    /// <param name="cancellation">Ends the command.</param>
    public static async Task RunAsync(
        EtcdConnection connection,
        Func<string, Task> write,
        Func<EtcdException, Task> report,
        CancellationToken cancellation)
    {
        var items = EtcdRange.Prefix(new AlarmKeys(connection.Root).Items);
        var wasRetryable = await ReadAsync(connection, items, report, wasRetryable: null, cancellation);
        await using var cache = new KeyRangeCache(connection, items);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] both =
        [
            FollowAsync(connection, cache, write, stop.Token),
            CheckAsync(connection, cache, items, report, wasRetryable, stop.Token),
        ];
        var first = await Task.WhenAny(both);
        await stop.CancelAsync();
        await Task.WhenAll(both).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!cancellation.IsCancellationRequested)
        {
            await first;
        }
    }

    private static async Task FollowAsync(
        EtcdConnection connection, KeyRangeCache cache, Func<string, Task> write, CancellationToken stop)
    {
        var shown = new SortedDictionary<string, string>(StringComparer.Ordinal);
        while (true)
        {
            var update = await cache.ReadNextAsync(stop);
            var active = AlarmList.Of(connection, update.Keys.All.Values);
            foreach (var name in shown.Keys.Except(active.Keys, StringComparer.Ordinal).ToArray())
            {
                shown.Remove(name);
                await write($"Alarm {name} is over.");
            }

            foreach (var (name, alarm) in active)
            {
                var line = AlarmText.Line(alarm);
                if (!string.Equals(shown.GetValueOrDefault(name), line, StringComparison.Ordinal))
                {
                    shown[name] = line;
                    await write(line);
                }
            }
        }
    }

    // The cache also fails for a moment when a member stops or a token expires. A read tells whether the failure lasts.
    private static async Task CheckAsync(
        EtcdConnection connection,
        KeyRangeCache cache,
        EtcdRange items,
        Func<EtcdException, Task> report,
        bool? wasRetryable,
        CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_interval, connection.Time, stop);
            wasRetryable = cache.Failure is null
                ? null
                : await ReadAsync(connection, items, report, wasRetryable, stop);
        }
    }

    // Reports a new kind of failure. Returns whether the failure is retryable; null without one.
    private static async Task<bool?> ReadAsync(
        EtcdConnection connection,
        EtcdRange items,
        Func<EtcdException, Task> report,
        bool? wasRetryable,
        CancellationToken stop)
    {
        try
        {
            await connection.ReadAsync(items, stop);
            return null;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
        catch (EtcdException failure)
        {
            if (wasRetryable != failure.IsRetryable)
            {
                await report(failure);
            }

            return failure.IsRetryable;
        }
    }
}
