using Microsoft.Extensions.Http.Resilience;
using Polly;
using Sampan.Requests;

namespace Sampan.Hosts;

/// <summary>Keeps the application's standard resilience handlers from causing an effect twice.</summary>
internal static class SafeRetries
{
    /// <summary>Lets a handler retry only requests that read, and requests that no service has received.</summary>
    public static void Apply(HttpStandardResilienceOptions options)
    {
        var retries = options.Retry.ShouldHandle;
        options.Retry.ShouldHandle = async attempt => await retries(attempt).ConfigureAwait(false)
            && attempt.Context.GetRequestMessage() is { } request && SendRecord.Ensure(request).MayRepeat;
    }

    /// <summary>The same for hedging, which must also not send such a request again because it is slow.</summary>
    public static void Apply(HttpStandardHedgingResilienceOptions options)
    {
        var hedging = options.Hedging;
        var (hedges, delays) = (hedging.ShouldHandle, hedging.DelayGenerator);
        hedging.ShouldHandle = async attempt => await hedges(attempt).ConfigureAwait(false)
            && attempt.Context.GetRequestMessage() is { } request && SendRecord.Ensure(request).MayRepeat;
        hedging.DelayGenerator = attempt =>
            attempt.Context.GetRequestMessage() is { } request && SendRecord.Ensure(request).HasEffect
                ? new(Timeout.InfiniteTimeSpan)
                : delays?.Invoke(attempt) ?? new(hedging.Delay);
    }
}
