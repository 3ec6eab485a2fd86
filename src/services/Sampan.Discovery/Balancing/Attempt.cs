using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using Sampan.Endpoints;

namespace Sampan.Balancing;

/// <summary>Sends a request to the instance that a balancer has selected, and reports the outcome to it.</summary>
/// <param name="Balancer">The balancer.</param>
/// <param name="Target">The instance. The request already has its address.</param>
internal sealed record Attempt(Balancer Balancer, Target Target)
{
    /// <summary>The option of a request whose instance a gRPC channel has selected.</summary>
    public static readonly HttpRequestOptionsKey<Attempt> OfChannel = new("Sampan.Attempt");

    private const string StatusHeader = "grpc-status";

    /// <summary>Whether the call lasts until its response is disposed, as a gRPC client does at the end.</summary>
    public bool EndsWithContent { get; init; }

    /// <summary>Whether an exception proves that the service has not received the request.</summary>
    public static bool IsNotSent(HttpRequestException exception) => exception.HttpRequestError
        is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
        or HttpRequestError.SecureConnectionError;

    /// <summary>Sends the request with the next handler.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send,
        HttpRequestMessage request,
        CancellationToken cancellation)
    {
        request.Headers.Remove(ServiceNameGuard.Header);
        if (!Target.IsRegistered)
        {
            request.Headers.Add(ServiceNameGuard.Header, Balancer.Service);
        }

        var call = Balancer.Begin(Target);
        HttpResponseMessage response;
        try
        {
            response = await send(request, cancellation).ConfigureAwait(false);
            ThrowIfMisdirected(response);
        }
        catch (HttpRequestException exception) when (IsNotSent(exception))
        {
            Balancer.End(call, Outcome.NotSent, TimeSpan.Zero);
            throw;
        }
        catch
        {
            // Each time limit of the caller looks like a cancellation here.
            Balancer.End(call, Outcome.Failure, TimeSpan.Zero);
            throw;
        }

        var responseTime = Balancer.Answered(call);
        if (EndsWithContent && response.IsSuccessStatusCode)
        {
            ObserveContent(response, call, responseTime);
        }
        else
        {
            Balancer.End(call, OutcomeOf(response, response.Headers), responseTime);
        }

        return response;
    }

    // These codes say something about the server. Others depend on the request, such as 404 or InvalidArgument.
    private static Outcome OutcomeOf(HttpResponseMessage response, HttpResponseHeaders headers)
    {
        if (response.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout)
        {
            return Outcome.Failure;
        }

        var hasFailed = headers.NonValidated.TryGetValues(StatusHeader, out var text)
            && Enum.TryParse<StatusCode>(text.ToString(), out var status)
            && status is StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.ResourceExhausted
                or StatusCode.Internal or StatusCode.Unavailable or StatusCode.DataLoss;
        return hasFailed ? Outcome.Failure : Outcome.Success;
    }

    private void ObserveContent(HttpResponseMessage response, RunningCall call, TimeSpan responseTime) =>
        response.Content = new ObservedContent(response.Content, () =>
        {
            var headers = response.Headers.Contains(StatusHeader) ? response.Headers : response.TrailingHeaders;
            Balancer.End(call, OutcomeOf(response, headers), responseTime);
        });

    // The request was not processed, so it can be repeated like one without a connection.
    private void ThrowIfMisdirected(HttpResponseMessage response)
    {
        if (response.StatusCode == HttpStatusCode.MisdirectedRequest
            && response.Headers.Contains(ServiceNameGuard.Header))
        {
            response.Dispose();
            throw new HttpRequestException(
                HttpRequestError.ConnectionError,
                $"Another service now has the address of an instance of {Balancer.Service}.");
        }
    }
}
