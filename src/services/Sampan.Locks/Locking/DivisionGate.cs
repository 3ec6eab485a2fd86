using System.Text.Json;
using Microsoft.Extensions.Logging;
using Sampan.Connections;

namespace Sampan.Locking;

/// <summary>
/// Lets one division of a leader service work at a time. With another number of shards, the same work has other locks,
/// so the locks of the shards cannot exclude each other.
/// </summary>
/// <remarks>
/// 1. Each instance queues a key with its number of shards.
/// 2. It works when no older key has another number. Later keys never change that.
/// 3. It deletes the key after its work has stopped, and stops the work if it loses the key.
/// So of two instances with different numbers, the younger one waits for the older one.
/// </remarks>
internal sealed class DivisionGate(EtcdLockProvider locks, string name, int shards, string service, ILogger logger)
{
    private readonly EtcdLock _queue = locks.Find($"{name}:shards");

    /// <summary>Runs the work whenever this division may work, until it is canceled or the work fails.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        while (true)
        {
            var key = await QueueAsync(stop).ConfigureAwait(false);
            var handle = new LockHandle(key);
            await using (handle.ConfigureAwait(false))
            {
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, handle.HandleLostToken);
                try
                {
                    await WaitForTurnAsync(key, end.Token).ConfigureAwait(false);
                    await work(end.Token).ConfigureAwait(false);
                }
                catch (OperationCanceledException) when (end.IsCancellationRequested)
                {
                    // The application stops, or the instance must queue again.
                }

                if (stop.IsCancellationRequested || !end.IsCancellationRequested)
                {
                    return;
                }
            }
        }
    }

    // Returns null for a key that no instance has written. Without a lease, it would block the service forever.
    private static Division? DivisionOf(EtcdKeyValue key)
    {
        if (key.Lease == 0)
        {
            RecordReader.Skip(key, "it has no lease, so it is not an instance");
            return null;
        }

        return RecordReader.ReadDocument(key, () =>
        {
            using var owner = JsonDocument.Parse(key.Value);
            return new Division(owner.RootElement.TryGetProperty("shards", out var count) ? count.GetInt32() : null);
        });
    }

    private async Task<LockKey> QueueAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(locks.Connection.Time);
        string? failure = null;
        while (true)
        {
            try
            {
                return await locks.CreateKeyAsync(_queue.Prefix, shards, stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                if (!string.Equals(exception.Message, failure, StringComparison.Ordinal))
                {
                    failure = exception.Message;
                    Log.LockUnavailable(logger, service, name, failure);
                }

                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private async Task WaitForTurnAsync(LockKey own, CancellationToken cancellation)
    {
        var cache = new KeyRangeCache(locks.Connection, EtcdRange.Prefix(_queue.Prefix));
        await using (cache.ConfigureAwait(false))
        {
            int? logged = null;
            while (true)
            {
                // A view with the own key also has all older ones.
                var keys = (await cache.ReadNextAsync(cancellation).ConfigureAwait(false)).Keys;
                if (keys.Find(own.Name) is null)
                {
                    continue;
                }

                var other = keys.All.Values.Where(key => key.CreateRevision < own.Revision)
                    .Select(key => DivisionOf(key)?.Shards)
                    .FirstOrDefault(count => count is not null && count != shards);
                if (other is not { } running)
                {
                    return;
                }

                if (running != logged)
                {
                    logged = running;
                    Log.OtherDivision(logger, service, name, shards, running);
                }
            }
        }
    }

    private sealed record Division(int? Shards);
}
