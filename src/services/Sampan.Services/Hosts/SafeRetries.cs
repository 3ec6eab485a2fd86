using Microsoft.Extensions.Http.Resilience;
using Polly;
using Sampan.Endpoints;

namespace Sampan.Hosts;

/// <summary>Keeps the application's standard resilience handlers from causing an effect twice.</summary>
internal static class SafeRetries
{
    /// <summary>Lets a handler retry only requests that read, and requests that no service has received.</summary>
    public static void Apply(HttpStandardResilienceOptions options)
    {
        var retries = options.Retry.ShouldHandle;
        options.Retry.ShouldHandle = async attempt => await retries(attempt).ConfigureAwait(false)
            && (SafeMethods.Contain(attempt.Context.GetRequestMessage()?.Method)
                || HadNoConnection(attempt.Outcome.Exception));
    }

    private static bool HadNoConnection(Exception? exception) => exception is HttpRequestException
    {
        HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError,
    };
}
