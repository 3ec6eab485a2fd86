using System.Threading.RateLimiting;
using Sampan.Connections;
using Sampan.Limits;
using Sampan.Limits.Counts;
using Sampan.Limits.Shares;

namespace Sampan;

/// <summary>
/// Limits requests by a quota that all instances share. Get it from dependency injection with
/// <c>[FromKeyedServices("orders")]</c>. It is thread-safe, has no queue, and ends with the host.
/// </summary>
/// <remarks>
/// With <see cref="QuotaOptions.Permits"/>, only <see cref="RateLimiter.AcquireAsync"/> gives permits, because the
/// cluster counts them. Permits are not returned when a lease is disposed. For a limit per user, get a
/// <c>PartitionedRateLimiter&lt;string&gt;</c> with the same key instead.
/// </remarks>
public sealed class QuotaRateLimiter : RateLimiter
{
    // The demand for shares is computed from the first of these, so partitions have their own.
    private readonly PermitCounts _permits = new();
    private readonly PermitCounts _partitionPermits = new();
    private readonly PermitCounts _leases = new();
    private readonly QuotaCluster _cluster;
    private readonly CountedLimit _counts;
    private readonly StoredRule _stored;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private ShareLimit? _shares;
    private CancellationTokenSource _replaced = new();

    internal QuotaRateLimiter(QuotaCluster cluster, QuotaOptions rule, StoredRule stored)
    {
        _cluster = cluster;
        _counts = new CountedLimit(cluster, rule);
        _stored = stored;
        Change(rule);
    }

    /// <summary>Always null, so that ASP.NET Core does not dispose the limiter when there are no requests.</summary>
    public override TimeSpan? IdleDuration => null;

    /// <summary>The name of the quota.</summary>
    internal string Name => _cluster.Name;

    /// <summary>How many permits of a second belong to this instance; null if the quota has no shares.</summary>
    internal int? Share => Shares?.Share;

    /// <summary>All permits that were rejected.</summary>
    internal long Rejected => _permits.Rejected + _partitionPermits.Rejected;

    /// <summary>Why the quota cannot count all its partitions in the cluster; null if it can.</summary>
    internal string? Problem => _counts.KeyValuesProblem is { } reason
        ? $"The quota \"{Name}\" has many partitions, and cannot use the key-value store: {reason}"
        : null;

    /// <summary>Completes when the limiter can give permits for the first time.</summary>
    internal Task Ready => Task.WhenAll(_counts.Ready, Shares?.Ready ?? Task.CompletedTask);

    private ShareLimit? Shares
    {
        get
        {
            lock (_gate)
            {
                return _shares;
            }
        }
    }

    /// <summary>What this instance has permitted and rejected.</summary>
    public override RateLimiterStatistics GetStatistics() => GetStatistics(string.Empty);

    /// <summary>Returns the permits that a partition has left, and the leases of all partitions.</summary>
    internal RateLimiterStatistics GetStatistics(string partition) => new()
    {
        CurrentAvailablePermits = SharesOf(partition)?.Available ?? _counts.CountFree(partition),
        TotalSuccessfulLeases = _leases.Given,
        TotalFailedLeases = _leases.Rejected,
    };

    /// <summary>Uses another rule.</summary>
    internal void Change(QuotaOptions rule)
    {
        _counts.Change(rule);
        _stored.Set(rule);
        CancellationTokenSource replaced;
        lock (_gate)
        {
            if ((_shares is null) == (rule.PerSecond is null))
            {
                _shares?.Change(rule);
                return;
            }

            _shares = rule.PerSecond is null ? null : new ShareLimit(_cluster, rule, _permits);
            replaced = _replaced;
            _replaced = new CancellationTokenSource();
        }

        replaced.Cancel();
    }

    /// <summary>Starts to exchange data with the cluster.</summary>
    internal void Start(BackgroundLoops loops)
    {
        _ = loops.Start($"quota {Name}", ShareAsync);
        _ = loops.Start($"counts of the quota {Name}", _counts.FollowAsync);
        _ = loops.Start($"idle partitions of the quota {Name}", _counts.CleanAsync);
        _ = loops.Start($"overflow of the quota {Name}", _counts.Overflow.RunAsync);
        _ = loops.Start($"rule of the quota {Name}", _stored.RunAsync);
    }

    /// <summary>Gives permits without waiting. Only a share can; other requests are declined.</summary>
    internal RateLimitLease Take(string partition, int permits) => SharesOf(partition) is { } shares
        ? Count(shares.Take(permits), partition, permits, isSynchronous: true)
        : QuotaLease.Rejected(retryAfter: null);

    /// <summary>Gives the permits of a partition. The empty name is the quota itself.</summary>
    internal async ValueTask<RateLimitLease> TakeAsync(string partition, int permits, CancellationToken cancellation)
    {
        var lease = SharesOf(partition)?.Take(permits)
            ?? await _counts.TakeAsync(partition, permits, cancellation).ConfigureAwait(false);
        return Count(lease, partition, permits, isSynchronous: false);
    }

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => Take(string.Empty, permitCount);

    /// <inheritdoc/>
    protected override ValueTask<RateLimitLease> AcquireAsyncCore(
        int permitCount, CancellationToken cancellationToken) =>
        TakeAsync(string.Empty, permitCount, cancellationToken);

    private ShareLimit? SharesOf(string partition) => partition.Length == 0 ? Shares : null;

    private async Task ShareAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            ShareLimit? shares;
            CancellationToken replaced;
            lock (_gate)
            {
                shares = _shares;
                replaced = _replaced.Token;
            }

            using var end = CancellationTokenSource.CreateLinkedTokenSource(replaced, stop);
            try
            {
                await (shares?.RunAsync(end.Token) ?? Task.Delay(Timeout.InfiniteTimeSpan, _cluster.Time, end.Token))
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // The program stops, or the quota has a rule of the other kind.
            }
        }
    }

    private RateLimitLease Count(RateLimitLease lease, string partition, int permits, bool isSynchronous)
    {
        (partition.Length == 0 ? _permits : _partitionPermits).Add(permits, lease.IsAcquired, isSynchronous);
        _leases.Add(1, lease.IsAcquired, isSynchronous);
        return lease;
    }
}
