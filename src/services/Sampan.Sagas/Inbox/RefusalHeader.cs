using Microsoft.AspNetCore.Http;
using Sampan.Base;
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

    /// <summary>Marks a response that began before the inbox had answered. Only its end shows the success.</summary>
    public const string EarlyName = "sampan-early";

    /// <summary>Marks a refusal for which <see cref="InboxUses.NeedsUndo"/> holds.</summary>
    public const string UndoName = "sampan-undo";

    /// <summary>Marks a response that refuses a call which the inbox has as done.</summary>
    public const string DisputedName = "sampan-disputed";

    /// <summary>Explains such a response.</summary>
    public const string Dispute = "the step refuses a call that its inbox has recorded as done, so its effect is "
        + "unknown. To refuse, throw a SagaRefusedException in the work of the inbox";

    private const int ReasonLengthMax = 200;
    private const string InvalidArgument = "3", FailedPrecondition = "9", Aborted = "10", Internal = "13";

    private SagaAnswer? _last;
    private bool _hasEffect;

    /// <summary>Returns the object that all calls of a request share.</summary>
    public static RefusalHeader Of(HttpContext request)
    {
        if (request.Features.Get<RefusalHeader>() is not { } header)
        {
            request.Features.Set(header = new RefusalHeader(request));
            if (!request.Response.HasStarted)
            {
                request.Response.OnStarting(header.WriteAsync);
            }
        }

        return header;
    }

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
        if (!answer.IsDone && _last is not { IsDone: false } && request.Response.HasStarted)
        {
            throw new InvalidOperationException(
                $"The response started before the inbox refused the call, so call it first. {answer.Reason}");
        }

        _last = answer.After(_last);
        _hasEffect |= answer.IsDone;
    }

    private void MarkContradictions(HttpResponse response)
    {
        var grpc = response.Headers.GrpcStatus.ToString();
        if (_last is null)
        {
            response.Headers[EarlyName] = "true";
        }
        else if (_last.IsDone && (response.StatusCode == 422 || grpc is Aborted or FailedPrecondition)
            && Mistakes.IsRefused(request.RequestServices, DefaultCase.RefusalAfterDone, Dispute))
        {
            response.Headers[DisputedName] = "true";
        }

        if (response.StatusCode < 400 && grpc is "" or "0" && request.Features.Get<InboxUses>()?.HidesFailure() == true)
        {
            response.StatusCode = 500;
        }
        else if (response.StatusCode == 422 && request.Features.Get<InboxUses>() is { NeedsUndo: true })
        {
            response.Headers[UndoName] = "true";
        }
    }

    // An error that the endpoint has chosen keeps its status, because a step in code can expect that status.
    private Task WriteAsync()
    {
        var response = request.Response;
        MarkContradictions(response);

        // An endpoint that checks for a wrong header can also serve callers that are not sagas. With the defaults of
        // 0.2, a gRPC service that checks the answer reports a refusal in its own way.
        var isGrpc = response.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;
        var isRefusal = _last?.Code == StatusCodes.Status422UnprocessableEntity;
        if (_last is not { IsDone: false } answer || (answer.WasChecked
            && (!isRefusal || (isGrpc
                && !SampanSagaExtensions.DefaultsOf(request.RequestServices).Has(DefaultCase.CheckedGrpcRefusal)))))
        {
            return Task.CompletedTask;
        }

        var line = PlainText.Line(answer.Reason.ReplaceLineEndings(" ").Trim(), ReasonLengthMax);
        var reason = Uri.EscapeDataString(line.Length > 0 ? line : "refused");

        // With status 422, the endpoint refuses by itself, and the reason is in the body. The work of another inbox
        // must still be undone.
        if (isRefusal && (response.StatusCode != answer.Code || _hasEffect))
        {
            response.Headers[Name] = reason;
        }

        if (response.StatusCode < 400 && response.Headers.GrpcStatus.ToString() is "" or "0")
        {
            response.StatusCode = isRefusal && answer.WasChecked ? 500 : answer.Code;
            if (isGrpc)
            {
                response.Headers.GrpcStatus = !isRefusal ? InvalidArgument : answer.WasChecked ? Internal : Aborted;
                response.Headers.GrpcMessage = reason;
            }
        }

        return Task.CompletedTask;
    }
}
