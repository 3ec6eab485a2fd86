using System.Threading.RateLimiting;

namespace Sampan.Limits.Shares;

/// <summary>Gives the permits of a quota per second. Each instance has a share and does not ask others.</summary>
internal sealed class ShareLimit
{
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private readonly ShareWindow _window;
    private readonly ShareAllocator _allocator;
    private readonly ShareExchange _exchange;

    /// <summary>A limit without a share.</summary>
    public ShareLimit(QuotaCluster cluster, QuotaOptions rule, PermitCounts counts)
    {
        _window = new ShareWindow(cluster.Time);
        _allocator = new ShareAllocator(cluster);
        _exchange = new ShareExchange(cluster, rule, counts, _window, _allocator);
    }

    /// <summary>How many permits this instance can give now.</summary>
    public long Available => Math.Max(0, Share - _window.Used);

    /// <summary>How many permits of a second belong to this instance.</summary>
    public int Share => _exchange.IsClosed ? 0 : _window.Share;

    /// <summary>Completes when the instance has its first share.</summary>
    public Task Ready => _exchange.Ready;

    /// <summary>Gives permits, or rejects the request.</summary>
    public RateLimitLease Take(int permits)
    {
        if (_exchange.IsClosed)
        {
            return QuotaLease.Rejected(_second);
        }

        if (_window.TryTake(permits))
        {
            return QuotaLease.Acquired;
        }

        _exchange.RequestMore();
        var share = _window.Share;
        return QuotaLease.Rejected(permits > share ? _second : _window.TimeUntil(share - Math.Max(permits, 1)));
    }

    /// <summary>Uses another rule with <c>PerSecond</c>.</summary>
    public void Change(QuotaOptions rule) => _exchange.Change(rule);

    /// <summary>Exchanges data with the cluster until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        // Also canceled when one of the tasks has failed.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            await Task.WhenAll(
                RunAsync(_exchange.FollowAsync, end),
                RunAsync(_exchange.ReportAsync, end),
                RunAsync(_allocator.RunAsync, end)).ConfigureAwait(false);
        }
        finally
        {
            await _exchange.LeaveAsync().ConfigureAwait(false);
        }
    }

    private static async Task RunAsync(Func<CancellationToken, Task> run, CancellationTokenSource end)
    {
        try
        {
            await run(end.Token).ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
        }
    }
}
