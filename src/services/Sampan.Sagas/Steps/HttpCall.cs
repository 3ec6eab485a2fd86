using Sampan.Plan;
using Sampan.Requests;

namespace Sampan.Steps;

/// <summary>Sends one call to an HTTP service.</summary>
internal static class HttpCall
{
    /// <summary>The name of the <see cref="HttpClient"/>.</summary>
    public const string ClientName = "Sampan.Sagas";

    /// <summary>
    /// Returns what the answer means, or else whether the service can have received the request. Only throws if
    /// <paramref name="stop"/> was canceled.
    /// </summary>
    /// <param name="clients">The clients of the program.</param>
    /// <param name="request">The request.</param>
    /// <param name="read">Says what an answer means.</param>
    /// <param name="stop">Ends the call.</param>
    public static async Task<CallOutcome> SendAsync(
        IHttpClientFactory clients,
        HttpRequestMessage request,
        Func<HttpResponseMessage, CancellationToken, Task<CallOutcome>> read,
        CancellationToken stop)
    {
        using var client = clients.CreateClient(ClientName);
        return await CallAsync(client, request, read, stop).ConfigureAwait(false);
    }

    /// <summary>The same with a client that has a <see cref="SendTracker"/>.</summary>
    public static async Task<CallOutcome> CallAsync(
        HttpClient client,
        HttpRequestMessage request,
        Func<HttpResponseMessage, CancellationToken, Task<CallOutcome>> read,
        CancellationToken stop)
    {
        // With DTM's protocol, a GET request has an effect too.
        var record = SendRecord.Ensure(request, hasEffect: true);
        var calling = SendAsync(client, request, read, stop);
        await ((Task)calling).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        if (calling.IsCompletedSuccessfully)
        {
            return await calling.ConfigureAwait(false);
        }

        // Handlers of the program throw exceptions of their own, such as that of an open circuit breaker.
        var reason = calling.Exception?.GetBaseException().Message ?? "no answer in time";
        var result = record.Result is null or SendResult.NotSent ? CallResult.Unreached : CallResult.Unknown;
        return new CallOutcome(result, $"{AddressOf(request)}: {reason}");
    }

    /// <summary>The address of a request for messages: without user and query, which can contain secrets.</summary>
    public static string? AddressOf(HttpRequestMessage? request) =>
        request?.RequestUri?.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    private static async Task<CallOutcome> SendAsync(
        HttpClient client,
        HttpRequestMessage request,
        Func<HttpResponseMessage, CancellationToken, Task<CallOutcome>> read,
        CancellationToken stop)
    {
        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop)
            .ConfigureAwait(false);
        return await read(response, stop).ConfigureAwait(false);
    }
}
