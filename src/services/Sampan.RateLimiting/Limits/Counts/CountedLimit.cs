using System.Security.Cryptography;
using System.Threading.RateLimiting;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Limits.Counts;

/// <summary>
/// Gives the permits that the cluster counts: those of a window, and those of partitions. See
/// docs/internals/services.md.
/// </summary>
internal sealed class CountedLimit
{
    private const int PauseMaxMilliseconds = 10;

    private static readonly TimeSpan _cleaningInterval = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly QuotaCluster _cluster;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly CountTable _table;

    // Invariant: each partition in it has exactly one task that runs ServeAsync.
    private readonly Dictionary<string, List<PermitRequest>> _waiting = new(StringComparer.Ordinal);
    private CountRule _rule;

    /// <summary>A limit whose requests wait until <see cref="FollowAsync"/> has read the keys.</summary>
    public CountedLimit(QuotaCluster cluster, QuotaOptions rule)
    {
        _cluster = cluster;
        _table = new CountTable(cluster.Keys);
        _rule = CountRule.Of(rule);
        Overflow = new QuotaOverflow(cluster, _table, _gate, () => _rule);
    }

    /// <summary>Completes when the keys and the time are known.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Lets the key-value store count further partitions.</summary>
    public QuotaOverflow Overflow { get; }

    /// <inheritdoc cref="CountTable.KeyValuesFailure"/>
    public string? KeyValuesProblem
    {
        get
        {
            lock (_gate)
            {
                return _table.KeyValuesFailure?.Reason;
            }
        }
    }

    private static RateLimitLease Unanswered => QuotaLease.Rejected(CountRule.WriteTime);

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
            return Math.Max(0, Plan(partition, []).Free);
        }
    }

    /// <summary>Gives permits, or rejects the request.</summary>
    public async ValueTask<RateLimitLease> TakeAsync(string partition, int permits, CancellationToken cancellation)
    {
        if (!Ready.IsCompleted && !await TryAwaitKeysAsync(cancellation).ConfigureAwait(false))
        {
            return Unanswered;
        }

        var request = new PermitRequest(permits, _cluster.Time.GetTimestamp());
        lock (_gate)
        {
            if (Plan(partition, []).FindAnswer(permits) is { } answer)
            {
                return answer;
            }

            if (_waiting.TryAdd(partition, []))
            {
                _ = ServeAsync(partition);
            }

            _waiting[partition].Add(request);
        }

        try
        {
            // The task of the partition limits the wait. A timer here could reject a request whose write succeeds.
            return await request.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            request.TrySetCanceled(CancellationToken.None);
        }
    }

    /// <summary>Follows the keys until it is canceled.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        var cache = new KeyRangeCache(_cluster.Connection, EtcdRange.Prefix(_cluster.Keys.Prefix));
        await using var end = cache.ConfigureAwait(false);
        await _cluster.Clock.Ready.WaitAsync(stop).ConfigureAwait(false);
        for (var isFirst = true; ; isFirst = false)
        {
            var update = await cache.ReadNextAsync(stop).ConfigureAwait(false);
            lock (_gate)
            {
                _table.Apply(update, isFirst);
                Overflow.Notice();
            }

            _ready.TrySetResult();
        }
    }

    /// <summary>Deletes idle partitions until it is canceled.</summary>
    public async Task CleanAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(_cleaningInterval, _cluster.Time, stop).ConfigureAwait(false);
            List<EtcdTransaction> deletions;
            lock (_gate)
            {
                deletions = _table.PlanDeletions(_cluster.Clock.Now);
            }

            try
            {
                foreach (var deletion in deletions)
                {
                    await _cluster.Connection.CommitAsync(deletion, stop).ConfigureAwait(false);
                }
            }
            catch (EtcdException exception) when (exception.IsRetryable)
            {
                // The next round deletes them.
            }
        }
    }

    private PermitPlan Plan(string partition, IEnumerable<PermitRequest> waiting) =>
        new(_table, _rule, partition, _cluster.Clock.Now, waiting);

    private async Task<bool> TryAwaitKeysAsync(CancellationToken cancellation)
    {
        await Ready.WaitAsync(CountRule.RequestTime, _cluster.Time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return Ready.IsCompleted;
    }

    private async Task ServeAsync(string partition)
    {
        // The caller holds the lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // The loop also serves other callers, and a permit stays used after a rollback.
        using var outside = CurrentTransaction.Suppress();
        while (PlanStep(partition) is { } step)
        {
            var running = RunAsync(step);
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!running.IsCompletedSuccessfully)
            {
                Reject(partition, running.Exception?.InnerException?.Message ?? "the cluster did not answer in time");
            }
            else if (await running.ConfigureAwait(false) && HasRequests(partition))
            {
                // Otherwise, the instance that is nearest to the cluster would win every conflict.
                var pause = TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(PauseMaxMilliseconds));
                await Task.Delay(pause, _cluster.Time).ConfigureAwait(false);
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
    private PermitStep? PlanStep(string partition)
    {
        lock (_gate)
        {
            var requests = _waiting[partition];
            var plan = Plan(partition, requests);
            foreach (var request in requests)
            {
                if (plan.FindAnswer(request.Permits) is { } answer)
                {
                    request.TrySetResult(answer);
                }
                else if (_cluster.Time.GetElapsedTime(request.WaitTimestamp) > CountRule.RequestTime
                    && request.TrySetResult(Unanswered))
                {
                    _cluster.ReportFailure($"no write succeeded within {CountRule.RequestTime}");
                }
            }

            requests.RemoveAll(request => request.Task.IsCompleted);
            if (requests.Count > 0)
            {
                return plan.FindStep(requests);
            }

            _waiting.Remove(partition);
            return null;
        }
    }

    // Returns whether the step has stored permits.
    private async Task<bool> RunAsync(PermitStep step)
    {
        using var limit = new CancellationTokenSource(CountRule.RequestTime, _cluster.Time);
        var isStored = false;
        try
        {
            isStored = await TryStoreAsync(step, limit.Token).ConfigureAwait(false);
        }
        catch (RaftException denial) when (denial.Code == RaftErrorCode.AccessDenied)
        {
            // The next step counts the same requests in this instance.
            Overflow.NoticeDenial(denial);
        }

        if (isStored)
        {
            Give(step);
        }

        return isStored;
    }

    private void Give(PermitStep step)
    {
        var now = _cluster.Clock.Now;
        foreach (var request in step.Requests)
        {
            if (now <= step.Term.Deadline)
            {
                request.TrySetResult(QuotaLease.Acquired);
                continue;
            }

            // The permits would count for less than a window. The next step moves their end. It allows a second more
            // than this write took, so the repetitions end before a write reaches its time limit.
            request.StoredEnd = step.Term.End;
            request.WriteMilliseconds = now - step.Term.Begin;
            request.WaitTimestamp = _cluster.Time.GetTimestamp();
        }
    }

    private async Task<bool> TryStoreAsync(PermitStep step, CancellationToken limit)
    {
        switch (step)
        {
            case PermitStep.WriteEtcdKey write:
                var result = await _cluster.Connection.CommitAsync(write.Transaction, limit).ConfigureAwait(false);
                lock (_gate)
                {
                    _table.Apply(write.Transaction.KeysAfter(result), write.Key);
                }

                return result.IsApplied;
            case PermitStep.WriteKeyValue write:
                var (isWritten, stored) = await _cluster.KeyValues.TryWriteAsync(write, limit).ConfigureAwait(false);
                Remember(write.Key, stored);
                return isWritten;
            case PermitStep.Remember write:
                Remember(write.Key, new RecentRecords.Entry(Revision: 0, write.Record, ConfirmedAt: 0));
                return true;
            case PermitStep.ReadKeyValue read:
                Remember(read.Key, await _cluster.KeyValues.ReadAsync(read.Key, limit).ConfigureAwait(false));
                return false;
            case PermitStep.ExtendMarker extension:
                // Until the watch shows the new marker, the next step repeats this one, without an effect.
                await _cluster.Connection.CommitAsync(extension.Transaction, limit).ConfigureAwait(false);
                return false;
            default:
                throw new ArgumentException($"The step {step.GetType().Name} is unknown.", nameof(step));
        }
    }

    private void Remember(string key, RecentRecords.Entry entry)
    {
        lock (_gate)
        {
            _table.Recent.Set(key, entry);
        }
    }

    // Requests that arrived during the step would otherwise wait for the same outage a second time.
    private void Reject(string partition, string reason)
    {
        lock (_gate)
        {
            _waiting[partition].ForEach(request => request.TrySetResult(Unanswered));
        }

        _cluster.ReportFailure(reason);
    }
}
