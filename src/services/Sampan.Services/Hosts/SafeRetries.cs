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
}
