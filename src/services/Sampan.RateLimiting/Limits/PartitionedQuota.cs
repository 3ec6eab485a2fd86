using System.Threading.RateLimiting;

namespace Sampan.Limits;

/// <summary>Applies a quota to each name. It has no state, so it can be created before the rules are read.</summary>
internal sealed class PartitionedQuota(QuotaSet quotas, string name) : PartitionedRateLimiter<string>
{
    /// <inheritdoc/>
    public override RateLimiterStatistics GetStatistics(string resource) =>
        quotas.Find(name).GetStatistics(resource ?? string.Empty);

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(string resource, int permitCount) =>
        quotas.Find(name).Take(resource ?? string.Empty, permitCount);

    /// <inheritdoc/>
    protected override ValueTask<RateLimitLease> AcquireAsyncCore(
        string resource, int permitCount, CancellationToken cancellationToken) =>
        quotas.Find(name).TakeAsync(resource ?? string.Empty, permitCount, cancellationToken);
}
