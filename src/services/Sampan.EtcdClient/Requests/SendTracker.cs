using System.Net;

namespace Sampan.Requests;

/// <summary>
/// Writes each send of a request into its <see cref="SendRecord"/>. It is next to the connection, because the handlers
/// before it can send a request several times. If a client has several trackers, only the last one acts.
/// </summary>
internal sealed class SendTracker : DelegatingHandler
{
    /// <summary>The header with which a request names its service, and a refusal names the actual one.</summary>
    public const string ServiceHeader = "Sampan-Service";

    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken) => Begin(request) is { } send
            ? TrackAsync(send, request, cancellationToken)
            : base.SendAsync(request, cancellationToken);

    /// <inheritdoc/>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A synchronous request bypasses the balancer, which otherwise adds the record.
        SendRecord.Ensure(request);
        var send = Begin(request);
        var end = SendEnd.Failure;
        try
        {
            var response = base.Send(request, cancellationToken);
            end = EndOf(response);
            return response;
        }
        catch (HttpRequestException exception)
        {
            end = EndOf(exception);
            throw;
        }
        finally
        {
            send?.End(end);
        }
    }

    private static SendEnd EndOf(HttpResponseMessage response) =>
        response.StatusCode == HttpStatusCode.MisdirectedRequest && response.Headers.Contains(ServiceHeader)
            ? SendEnd.Misdirected
            : SendEnd.Response;

    private static SendEnd EndOf(HttpRequestException exception) => exception.HttpRequestError
        is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
        or HttpRequestError.SecureConnectionError
            ? SendEnd.NoConnection
            : SendEnd.Failure;

    private TrackedSend? Begin(HttpRequestMessage request)
    {
        for (var next = InnerHandler; next is DelegatingHandler handler; next = handler.InnerHandler)
        {
            if (next is SendTracker)
            {
                return null;
            }
        }

        return SendRecord.Find(request) is null ? null : TrackedSend.Begin(request);
    }

    private async Task<HttpResponseMessage> TrackAsync(
        TrackedSend send, HttpRequestMessage request, CancellationToken cancellation)
    {
        var end = SendEnd.Failure;
        try
        {
            var response = await base.SendAsync(request, cancellation).ConfigureAwait(false);
            end = EndOf(response);
            return response;
        }
        catch (HttpRequestException exception)
        {
            end = EndOf(exception);
            throw;
        }
        finally
        {
            send.End(end);
        }
    }
}
