using Microsoft.AspNetCore.Http;
using Sampan.Plan;

namespace Sampan.Inbox;

/// <summary>
/// Adds the answer of the inbox to the response of one request, whatever the endpoint returns. A step that the
/// inbox has not run must never look successful to the saga.
/// </summary>
internal sealed class RefusalHeader(HttpContext request)
{
    /// <summary>The header with the percent-encoded reason of a refusal. In gRPC, it is a trailer.</summary>
    public const string Name = "sampan-refusal";

    private const int ReasonLengthMax = 200;
    private const string InvalidArgument = "3", Aborted = "10";

    private SagaAnswer? _last;

    /// <summary>Returns the reason in the value of the header.</summary>
    public static string ReasonOf(string value) => PlainText.Line(Uri.UnescapeDataString(value), ReasonLengthMax);

    /// <summary>
    /// Returns the outcome of a step that has not passed the refusal of its inbox on. The step may have other effects,
    /// so its own undo runs too. Without an undo, an operator must decide about a step that has acted on the refusal.
    /// </summary>
    public static CallOutcome OutcomeOf(string reason, bool needsOperator) => needsOperator
        ? new(CallResult.Unknown, $"the inbox refused the step, but the step did not return that answer: {reason}")
        : new(CallResult.RefusedInPart, reason);

    /// <summary>Remembers an answer. Throws for a refusal if the response has already started.</summary>
    public void Report(SagaAnswer answer)
    {
        if (_last is null && answer.IsDone)
        {
            return;
        }

        if (_last is null)
        {
            if (request.Response.HasStarted)
            {
                throw new InvalidOperationException(
                    $"The response started before the inbox refused the call, so call it first. {answer.Reason}");
            }

            request.Response.OnStarting(WriteAsync);
        }

        _last = answer.After(_last);
    }

    // An error that the endpoint has chosen keeps its status, because a step in code can expect that status.
    private Task WriteAsync()
    {
        // gRPC has no status for a refusal, so a service that checks the answer reports it in its own way. An
        // endpoint that checks for a wrong header can also serve callers that are not sagas.
        var response = request.Response;
        var isGrpc = response.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;
        var isRefusal = _last?.Code == StatusCodes.Status422UnprocessableEntity;
        if (_last is not { IsDone: false } answer || (answer.WasChecked && (isGrpc || !isRefusal)))
        {
            return Task.CompletedTask;
        }

        var line = PlainText.Line(answer.Reason.ReplaceLineEndings(" ").Trim(), ReasonLengthMax);
        var reason = Uri.EscapeDataString(line.Length > 0 ? line : "refused");

        // With status 422, the endpoint refuses by itself, and the reason is in the body.
        if (isRefusal && response.StatusCode != answer.Code)
        {
            response.Headers[Name] = reason;
        }

        if (response.StatusCode < 400 && response.Headers.GrpcStatus.ToString() is "" or "0")
        {
            response.StatusCode = isRefusal && answer.WasChecked ? 500 : answer.Code;
            if (isGrpc)
            {
                response.Headers.GrpcStatus = isRefusal ? Aborted : InvalidArgument;
                response.Headers.GrpcMessage = reason;
            }
        }

        return Task.CompletedTask;
    }
}
