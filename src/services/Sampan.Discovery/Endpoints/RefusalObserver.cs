using System.Net;
using Sampan.Balancing;
using Sampan.Selection;

namespace Sampan.Endpoints;

/// <summary>
/// Reports instances that refuse connections, so that the next requests of this program go to others. Requests of gRPC
/// need no report, because their load balancer knows its connections.
/// </summary>
internal sealed class RefusalObserver(ServiceRegistry registry) : DelegatingHandler
{
    /// <summary>The host that a request had before it was replaced by an address.</summary>
    public static readonly HttpRequestOptionsKey<string> HostKey = new("Sampan.Discovery.Host");

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Headers.Remove(ServiceNameGuard.Header);
        if (request.Options.TryGetValue(HostKey, out var host)
            && registry.FindUnregistered(host, request.RequestUri) is { } service)
        {
            request.Headers.Add(ServiceNameGuard.Header, service);
        }

        try
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.MisdirectedRequest
                || !response.Headers.Contains(ServiceNameGuard.Header))
            {
                return response;
            }

            // The request was not processed, so it can be repeated like one without a connection.
            response.Dispose();
            throw new HttpRequestException(
                HttpRequestError.ConnectionError, $"Another service now has the address of an instance of {host}.");
        }
        catch (HttpRequestException exception) when (exception.HttpRequestError == HttpRequestError.ConnectionError
            && !request.Options.TryGetValue(RunningCall.Key, out _))
        {
            // The handler that has found the instance is before this one, so this is the address of the instance.
            registry.Refused(request.RequestUri);
            throw;
        }
    }
}
