using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using Sampan.Requests;

namespace Sampan.Balancing;

/// <summary>Sends a request to the instance that a balancer has selected, and reports the outcome to it.</summary>
/// <param name="balancer">The balancer.</param>
/// <param name="target">The instance. The request already has its address.</param>
/// <param name="isGrpc">Whether the call lasts until the status at the end of its response.</param>
internal sealed class Attempt(Balancer balancer, Target target, bool isGrpc)
{
    /// <summary>The option of a request whose instance a gRPC channel has selected.</summary>
    public static readonly HttpRequestOptionsKey<Attempt> OfChannel = new("Sampan.Attempt");

    private const string StatusHeader = "grpc-status", DeadlineHeader = "grpc-timeout";

    /// <summary>What has happened to the request in this attempt; null before it.</summary>
    public SendRecord? Record { get; private set; }

    /// <summary>Sends the request with the next handler, which must lead to a <see cref="SendTracker"/>.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send,
        HttpRequestMessage request,
        CancellationToken cancellation)
    {
        request.Headers.Remove(SendTracker.ServiceHeader);
        if (!target.IsRegistered)
        {
            request.Headers.Add(SendTracker.ServiceHeader, balancer.Service);
        }

        var call = balancer.Begin(target);
        var record = Record = SendRecord.BeginAttempt(request);
        HttpResponseMessage response;
        try
        {
            response = await send(request, cancellation).ConfigureAwait(false);
            ThrowIfMisdirected(response, record);
        }
        catch
        {
            EndWithoutResponse(call, record.Result);
            throw;
        }
        finally
        {
            record.EndAttempt(request);
        }

        if (isGrpc && response.IsSuccessStatusCode && !response.Headers.Contains(StatusHeader))
        {
            ObserveContent(response, call, hasDeadline: request.Headers.Contains(DeadlineHeader));
        }
        else
        {
            var isFault = response.StatusCode is >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout;
            var outcome = isFault ? Outcome.Failure : FindOutcome(response.Headers) ?? Outcome.Success;
            balancer.End(call, outcome, balancer.Answered(call));
        }

        return response;
    }

    // These codes say something about the server. Others depend on the request, such as InvalidArgument.
    private static Outcome? FindOutcome(HttpResponseHeaders headers)
    {
        if (!headers.NonValidated.TryGetValues(StatusHeader, out var text))
        {
            return null;
        }

        var hasFailed = Enum.TryParse<StatusCode>(text.ToString(), out var status)
            && status is StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.ResourceExhausted
                or StatusCode.Internal or StatusCode.Unavailable or StatusCode.DataLoss;
        return hasFailed ? Outcome.Failure : Outcome.Success;
    }

    private void EndWithoutResponse(RunningCall call, SendResult? result)
    {
        if (result == SendResult.Answered)
        {
            // The fault is that of a redirect's target, or of a handler of the application.
            balancer.End(call, Outcome.Success, balancer.Answered(call));
        }
        else
        {
            // Each time limit of the caller looks like a cancellation here, and counts as a failure.
            balancer.End(call, result == SendResult.NotSent ? Outcome.NotSent : Outcome.Failure);
        }
    }

    // Headers alone are no answer: an instance can send them, and then hang.
    private void ObserveContent(HttpResponseMessage response, RunningCall call, bool hasDeadline)
    {
        TimeSpan? responseTime = null;
        response.Content = new ObservedContent(
            response.Content,
            new StreamProgress(
                began: () => responseTime = balancer.Answered(call),
                ended: end =>
                {
                    var outcome = (end == StreamEnd.Complete ? FindOutcome(response.TrailingHeaders) : null)
                        ?? BalancingRules.OutcomeWithoutStatus(end, hasMessage: responseTime is not null, hasDeadline);
                    responseTime ??= outcome == Outcome.Success ? balancer.Answered(call) : TimeSpan.Zero;
                    balancer.End(call, outcome, responseTime.Value);
                }));
    }

    // The request was not processed, so it can be repeated like one without a connection.
    private void ThrowIfMisdirected(HttpResponseMessage response, SendRecord record)
    {
        if (response.StatusCode == HttpStatusCode.MisdirectedRequest && record.Result == SendResult.NotSent)
        {
            response.Dispose();
            throw new HttpRequestException(
                HttpRequestError.ConnectionError,
                $"Another service now has the address of an instance of {balancer.Service}.");
        }
    }
}
