using System.Globalization;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Limits;

/// <summary>Applies a quota to the requests of an endpoint. Rejected ones get 429 with <c>Retry-After</c>.</summary>
internal sealed class QuotaPolicy(string name, Func<HttpContext, string?> partitionOf, RateLimiterOptions options)
    : IRateLimiterPolicy<string>
{
    /// <inheritdoc/>
    public Func<OnRejectedContext, CancellationToken, ValueTask> OnRejected => RejectAsync;

    /// <inheritdoc/>
    public RateLimitPartition<string> GetPartition(HttpContext httpContext)
    {
        var quotas = httpContext.RequestServices.GetService<QuotaSet>()
            ?? throw new InvalidOperationException("AddQuota needs the rules of the quotas: call AddSampanQuotas too.");

        if (quotas.Require(name) is { } limiter)
        {
            var partition = partitionOf(httpContext) ?? string.Empty;
            return RateLimitPartition.Get($"/{partition}", _ => new PartitionLimiter(limiter, partition));
        }

        // Accepting the request would leave the endpoint unprotected. The only permit of this limiter is taken.
        httpContext.Items[this] = StatusCodes.Status503ServiceUnavailable;
        return RateLimitPartition.Get(string.Empty, key =>
        {
            var closed = new ConcurrencyLimiter(new ConcurrencyLimiterOptions { PermitLimit = 1 });
            _ = closed.AttemptAcquire();
            return closed;
        });
    }

    private ValueTask RejectAsync(OnRejectedContext context, CancellationToken cancellation)
    {
        var response = context.HttpContext.Response;
        response.StatusCode = context.HttpContext.Items[this] as int? ?? StatusCodes.Status429TooManyRequests;
        if (context.Lease.TryGetMetadata(MetadataName.RetryAfter, out var retryAfter))
        {
            response.Headers.RetryAfter =
                Math.Max(1, Math.Ceiling(retryAfter.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
        }

        // What the program does for all rejected requests. The policy would replace it.
        return options.OnRejected?.Invoke(context, cancellation) ?? ValueTask.CompletedTask;
    }
}
