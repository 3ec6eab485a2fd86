using System.Security.Cryptography;
using System.Threading.RateLimiting;

namespace Sampan.Limits.Counts;

/// <summary>
/// Gives the permits that the cluster counts: those of a window, and those of partitions. See docs/internals/quotas.md.
/// </summary>
internal sealed class CountedLimit(QuotaCluster cluster, QuotaOptions rule)
{
    private const int PauseMaxMilliseconds = 10;

    private static readonly TimeSpan _cleaningInterval = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly CountTable _table = new(cluster.Keys);

    // Invariant: each partition in it has exactly one task that runs ServeAsync.
    private readonly Dictionary<string, List<PermitRequest>> _waiting = new(StringComparer.Ordinal);
    private CountRule _rule = CountRule.Of(rule);
    private bool _isCrowded;

    /// <summary>Completes when the keys and the time are known.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Whether new partitions are rejected for lack of room.</summary>
    public bool IsCrowded
    {
        get
        {
            lock (_gate)
            {
                _isCrowded &= _table.Places >= _rule.Partitions;
                return _isCrowded;
            }
        }
    }

    /// <summary>Uses another rule. Given permits keep their ends.</summary>
    public void Change(QuotaOptions changed)
    {
        lock (_gate)
        {
            _rule = CountRule.Of(changed);
        }
    }

    /// <summary>Returns the permits that a partition has left.</summary>
    public long CountFree(string partition)
    {
        lock (_gate)
        {
            return Math.Max(0, Plan(partition).Free);
        }
    }

    /// <summary>Gives permits, or rejects the request.</summary>
    public async ValueTask<RateLimitLease> TakeAsync(string partition, int permits, CancellationToken cancellation)
    {
        var request = new PermitRequest(permits, cluster.Time.GetTimestamp());
        lock (_gate)
        {
            if (FindRejection(Plan(partition), permits) is { } rejection)
            {
                return rejection;
            }

            if (permits == 0)
            {
                return QuotaLease.Acquired;
            }

            if (_waiting.TryAdd(partition, []))
            {
                _ = ServeAsync(partition);
            }

            _waiting[partition].Add(request);
        }

        try
        {
            return await request.Task.WaitAsync(CountRule.RequestTime, cluster.Time, cancellation)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            cluster.ReportFailure($"the cluster did not answer within {CountRule.RequestTime}");
            return QuotaLease.Rejected(CountRule.RequestTime);
        }
        finally
        {
            request.TrySetCanceled(CancellationToken.None);
        }
    }

    /// <summary>Follows the keys until it is canceled.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        var cache = new KeyRangeCache(cluster.Connection, EtcdRange.Prefix(cluster.Keys.Prefix));
        await using var end = cache.ConfigureAwait(false);
        await cluster.Clock.Ready.WaitAsync(stop).ConfigureAwait(false);
        for (var isFirst = true; ; isFirst = false)
        {
            var update = await cache.ReadNextAsync(stop).ConfigureAwait(false);
            lock (_gate)
            {
                _table.Apply(update, isFirst);
            }

            _ready.TrySetResult();
        }
    }

    /// <summary>Deletes idle partitions until it is canceled.</summary>
    public async Task CleanAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_cleaningInterval, cluster.Time, stop).ConfigureAwait(false);
            List<EtcdTransaction> deletions;
            lock (_gate)
            {
                deletions = _table.PlanDeletions(cluster.Clock.Now);
            }

            try
            {
                foreach (var deletion in deletions)
                {
                    await cluster.Connection.WriteAsync(deletion, stop).ConfigureAwait(false);
                }
            }
            catch (EtcdException exception) when (exception.IsRetryable)
            {
                // The next round deletes them.
            }
        }
    }

    private PermitPlan Plan(string partition) => new(_table, cluster.Keys, _rule, partition, cluster.Clock.Now);

    private RateLimitLease? FindRejection(PermitPlan plan, int permits)
    {
        if (!Ready.IsCompleted)
        {
            return QuotaLease.Rejected(CountRule.RequestTime);
        }

        if (plan.IsCrowdedOut && !_isCrowded)
        {
            _isCrowded = true;
            Log.Crowded(cluster.Logger, cluster.Name, _rule.Partitions);
        }

        return plan.FindRejection(permits);
    }

    private async Task ServeAsync(string partition)
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (PlanWrite(partition) is { } write)
        {
            var writing = TryWriteAsync(write);
            await ((Task)writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!writing.IsCompletedSuccessfully)
            {
                Reject(write, writing.Exception?.InnerException?.Message ?? "the cluster did not answer in time");
            }
            else if (await writing.ConfigureAwait(false) && HasRequests(partition))
            {
                // Otherwise, the instance that is nearest to the cluster would win every conflict.
                var pause = TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(PauseMaxMilliseconds));
                await Task.Delay(pause, cluster.Time).ConfigureAwait(false);
            }
        }
    }

    private bool HasRequests(string partition)
    {
        lock (_gate)
        {
            return _waiting[partition].Exists(request => !request.Task.IsCompleted);
        }
    }

    // Returns null if no request waits anymore. The task of the partition must then end.
    private PermitWrite? PlanWrite(string partition)
    {
        lock (_gate)
        {
            var (plan, requests) = (Plan(partition), _waiting[partition]);
            foreach (var request in requests)
            {
                if (FindRejection(plan, request.Permits) is { } rejection)
                {
                    request.TrySetResult(rejection);
                }
            }

            requests.RemoveAll(request => request.Task.IsCompleted);
            if (requests.Count > 0)
            {
                return plan.Write(requests);
            }

            _waiting.Remove(partition);
            return null;
        }
    }

    // Returns false after a conflict.
    private async Task<bool> TryWriteAsync(PermitWrite write)
    {
        using var limit = new CancellationTokenSource(CountRule.RequestTime, cluster.Time);
        var transaction = new EtcdTransaction();
        foreach (var put in write.Puts)
        {
            transaction.Put(put.Key, put.Value, put.Revision);
        }

        var result = await cluster.Connection.WriteAsync(transaction, limit.Token).ConfigureAwait(false);
        lock (_gate)
        {
            _table.Apply(transaction.KeysAfter(result), write.Puts.Select(put => put.Key));
        }

        foreach (var request in write.Requests.Where(request =>
            result.IsApplied && cluster.Time.GetElapsedTime(request.BeginTimestamp) <= CountRule.RequestTime))
        {
            request.TrySetResult(QuotaLease.Acquired);
        }

        return result.IsApplied;
    }

    private void Reject(PermitWrite write, string reason)
    {
        write.Requests.ForEach(request => request.TrySetResult(QuotaLease.Rejected(CountRule.RequestTime)));
        cluster.ReportFailure(reason);
    }
}
