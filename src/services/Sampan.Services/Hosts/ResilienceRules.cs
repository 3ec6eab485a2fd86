using Microsoft.Extensions.Http.Resilience;
using Polly;
using Sampan.Connections;
using Sampan.Endpoints;

namespace Sampan.Hosts;

/// <summary>
/// Changes the standard rules for failed requests, which do not know that services have instances. Only defaults before
/// 0.4 add a handler with these rules.
/// </summary>
internal static class ResilienceRules
{
    /// <summary>Changes the rules of one client.</summary>
    public static void Apply(HttpStandardResilienceOptions options)
    {
        var (isTransient, delayOf) = (options.Retry.ShouldHandle, options.Retry.DelayGenerator);
        options.Retry.ShouldHandle = async attempt => await isTransient(attempt).ConfigureAwait(false)
            && (attempt.AttemptNumber == 0 || !OwnRetries.AreUsedBy(attempt.Context.GetRequestMessage()));
        RetrySafely(options);

        // The next attempt goes to another instance, so it need not wait. If that one fails too, the others do.
        options.Retry.DelayGenerator = async attempt =>
            attempt.AttemptNumber == 0 && IsRefused(attempt.Outcome.Exception) ? TimeSpan.Zero
            : delayOf is null ? null
            : await delayOf(attempt).ConfigureAwait(false);

        // A saga cancels its calls itself, after its CallLimit.
        foreach (var limit in new[] { options.AttemptTimeout, options.TotalRequestTimeout })
        {
            limit.TimeoutGenerator = attempt => ValueTask.FromResult(
                OwnRetries.AreUsedBy(attempt.Context.GetRequestMessage()) ? Timeout.InfiniteTimeSpan : limit.Timeout);
        }

        // Otherwise one sick instance would stop the requests to the others.
        var isFailure = options.CircuitBreaker.ShouldHandle;
        options.CircuitBreaker.ShouldHandle = async attempt =>
            !IsRefused(attempt.Outcome.Exception) && !OwnRetries.AreUsedBy(attempt.Context.GetRequestMessage())
            && !InstanceFault.Explains(attempt.Context.GetRequestMessage())
            && await isFailure(attempt).ConfigureAwait(false);
    }

    /// <summary>Keeps a handler from retrying a request that could then be processed twice.</summary>
    public static void RetrySafely(HttpStandardResilienceOptions options)
    {
        var retries = options.Retry.ShouldHandle;
        options.Retry.ShouldHandle = async attempt => await retries(attempt).ConfigureAwait(false)
            && (SafeMethods.Contain(attempt.Context.GetRequestMessage()?.Method)
                || HadNoConnection(attempt.Outcome.Exception));
    }

    /// <summary>
    /// Returns which requests have a circuit breaker in common: those to one service. Calls of sagas have none, because
    /// an undo must not wait for the failures of other requests.
    /// </summary>
    public static string BreakerOf(HttpRequestMessage request)
    {
        var service = request.RequestUri?.GetLeftPart(UriPartial.Authority) ?? string.Empty;
        return OwnRetries.AreUsedBy(request) ? $"{service} sagas" : service;
    }

    // A service could have received the request otherwise. To repeat a POST could then do something twice.
    private static bool HadNoConnection(Exception? exception) => IsRefused(exception)
        || exception is HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError };

    private static bool IsRefused(Exception? exception) =>
        exception is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
}
