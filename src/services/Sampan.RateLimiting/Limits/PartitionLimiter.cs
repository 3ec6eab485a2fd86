using System.Threading.RateLimiting;

namespace Sampan.Limits;

/// <summary>One partition of a quota, for ASP.NET Core's policies.</summary>
internal sealed class PartitionLimiter(QuotaRateLimiter quota, string partition) : RateLimiter
{
    /// <summary>It has no state, so ASP.NET Core may forget it at once, also during a flood of addresses.</summary>
    public override TimeSpan? IdleDuration => TimeSpan.MaxValue;

    /// <inheritdoc/>
    public override RateLimiterStatistics GetStatistics() => quota.GetStatistics(partition);

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => quota.Take(partition, permitCount);

    /// <inheritdoc/>
    protected override ValueTask<RateLimitLease> AcquireAsyncCore(
        int permitCount, CancellationToken cancellationToken) =>
        quota.TakeAsync(partition, permitCount, cancellationToken);
}
