using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Locking;

/// <summary>
/// Runs a leader service with shards. Each instance has a key in the cluster. When these keys change, each instance
/// computes which shards it runs. The lock of a shard ensures that only one instance runs it meanwhile.
/// </summary>
/// <typeparam name="T">The background service.</typeparam>
internal sealed class ShardRunner<T>(EtcdLock instances, LeaderLoop<T>[] loops, ILogger logger)
    where T : BackgroundService
{
    private readonly CancellationTokenSource?[] _stops = new CancellationTokenSource?[loops.Length];
    private readonly List<(Task Work, CancellationTokenSource Stop)> _running = [];
    private LockKey? _key;

    /// <summary>Runs shards until it is canceled, or until one has failed.</summary>
    public async Task RunAsync(CancellationToken stoppingToken)
    {
        // Also canceled when a shard has failed.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        try
        {
            await FollowAsync(end).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The other instances wait for the locks of the shards while this one stops them.
            await (_key?.DeleteAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        }

        // If a shard has failed, the host reports it.
        await Task.WhenAll(_running.Select(shard => shard.Work)).ConfigureAwait(false);
    }

    private async Task FollowAsync(CancellationTokenSource end)
    {
        var cache = new KeyRangeCache(instances.Provider.Connection, EtcdRange.Prefix(instances.Prefix));
        await using (cache.ConfigureAwait(false))
        {
            _key = await JoinAsync(end.Token).ConfigureAwait(false);
            while (true)
            {
                var keys = (await cache.ReadNextAsync(end.Token).ConfigureAwait(false)).Keys;
                if (keys.Find(_key.Name) is not null)
                {
                    var names = keys.All.Values.Where(IsInstance).Select(key => key.Key);
                    Assign(ShardAssignment.Of(names, loops.Length), _key.Name, end);
                }
                else if (keys.Revision >= _key.Revision)
                {
                    // The session was lost. The next update contains the new key.
                    _key = await JoinAsync(end.Token).ConfigureAwait(false);
                }
            }
        }
    }

    // A key without a lease would keep its shards forever, and no instance would run them.
    private bool IsInstance(EtcdKeyValue key)
    {
        var isInstance = key.Lease != 0 || string.Equals(key.Key, _key?.Name, StringComparison.Ordinal);
        if (!isInstance)
        {
            RecordReader.Skip(key, "it has no lease, so it is not an instance");
        }

        return isInstance;
    }

    private async Task<LockKey> JoinAsync(CancellationToken cancellation)
    {
        var delay = new RetryDelay(instances.Provider.Connection.Time);
        while (true)
        {
            try
            {
                // An instance of version 0.4 waits while any of these keys lacks the number of shards.
                return await instances.Provider.CreateKeyAsync(instances.Prefix, loops.Length, cancellation)
                    .ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                Log.LockUnavailable(logger, typeof(T).Name, instances.Name, exception.Message);
                await delay.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    private void Assign(string[] owners, string self, CancellationTokenSource end)
    {
        foreach (var ended in _running.Where(shard => shard.Work.IsCompletedSuccessfully).ToList())
        {
            _running.Remove(ended);
            ended.Stop.Dispose();
        }

        for (var shard = 0; shard < owners.Length; shard++)
        {
            var isOwn = string.Equals(owners[shard], self, StringComparison.Ordinal);
            if (isOwn && _stops[shard] is null)
            {
                var stop = CancellationTokenSource.CreateLinkedTokenSource(end.Token);
                _stops[shard] = stop;
                _running.Add((RunAsync(loops[shard], end, stop.Token), stop));
            }
            else if (!isOwn && _stops[shard] is { } stop)
            {
                _stops[shard] = null;
                stop.Cancel();
            }
        }
    }

    private static async Task RunAsync(LeaderLoop<T> loop, CancellationTokenSource end, CancellationToken stop)
    {
        try
        {
            await loop.RunAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Another instance runs the shard now, or the program stops.
        }
        catch
        {
            await end.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }
}
