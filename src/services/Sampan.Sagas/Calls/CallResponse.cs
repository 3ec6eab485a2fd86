using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Inbox;
using Sampan.Plan;

namespace Sampan.Calls;

/// <summary>
/// Keeps the response to a saga in line with the <see cref="InboxSummary"/>, whatever the endpoint catches or returns.
/// </summary>
internal sealed class CallResponse
{
    private const string GrpcFailedPrecondition = "9";
    private const string GrpcAborted = "10";
    private const string GrpcInternal = "13";

    private readonly HttpContext _http;
    private readonly InboxUses _uses;

    private CallResponse(HttpContext http, InboxUses uses)
    {
        _http = http;
        _uses = uses;
        IsGrpc = http.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;
    }

    /// <summary>Whether the request is a gRPC call, whose server answers only an <see cref="RpcException"/>.</summary>
    public bool IsGrpc { get; }

    /// <summary>Begins to watch the response of a request.</summary>
    public static CallResponse Watch(HttpContext http, InboxUses uses)
    {
        var watch = new CallResponse(http, uses);
        if (!http.Response.HasStarted)
        {
            http.Response.OnStarting(watch.CorrectAsync);
        }

        return watch;
    }

    /// <summary>Throws if the status has been sent, because it could not report a refusal or an error.</summary>
    public void RequireNotStarted()
    {
        if (_http.Response.HasStarted)
        {
            throw new InvalidOperationException(
                "The response has started, so it cannot report the outcome of the call. Run the transaction first.");
        }
    }

    private Task CorrectAsync()
    {
        var response = _http.Response;
        if (_uses.Summary.Correct(new CallOutcome(ReadResult(), string.Empty)) is not { } outcome)
        {
            return Task.CompletedTask;
        }

        switch (outcome.Result)
        {
            case CallResult.Refused:
                Refuse(outcome.Reason);
                break;
            case CallResult.RefusedInPart:
                response.Headers[RefusalHeader.Name] = RefusalHeader.ValueOf(outcome.Reason);
                Fail(outcome.Reason);
                break;
            case CallResult.Disputed when !IsGrpc:
                LogCorrection(outcome.Reason);
                response.Headers[RefusalHeader.DisputedName] = "true";
                break;
            default:
                LogCorrection(outcome.Reason);
                Fail(outcome.Reason);
                break;
        }

        return Task.CompletedTask;
    }

    private CallResult ReadResult()
    {
        var status = _http.Response.StatusCode;
        var grpcStatus = _http.Response.Headers.GrpcStatus.ToString();
        if (status == StatusCodes.Status422UnprocessableEntity || grpcStatus is GrpcAborted or GrpcFailedPrecondition)
        {
            return CallResult.Refused;
        }

        return status < StatusCodes.Status400BadRequest && grpcStatus is "" or "0"
            ? CallResult.Done
            : CallResult.Unknown;
    }

    // With status 422, the reason is in the body. Another error of the client keeps its status, which a step in code
    // can expect.
    private void Refuse(string reason)
    {
        var response = _http.Response;
        if (response.StatusCode == StatusCodes.Status422UnprocessableEntity)
        {
            return;
        }

        response.Headers[RefusalHeader.Name] = RefusalHeader.ValueOf(reason);
        if (IsGrpc)
        {
            response.Headers.GrpcStatus = GrpcAborted;
        }
        else if (response.StatusCode >= StatusCodes.Status500InternalServerError)
        {
            response.StatusCode = StatusCodes.Status422UnprocessableEntity;
        }
    }

    private void Fail(string reason)
    {
        var response = _http.Response;
        response.StatusCode = StatusCodes.Status500InternalServerError;
        if (IsGrpc)
        {
            response.Headers.GrpcStatus = GrpcInternal;
            response.Headers.GrpcMessage = RefusalHeader.ValueOf(reason);
        }
    }

    private void LogCorrection(string reason)
    {
        var logger = _http.RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Sagas");
        Running.Log.AnswerCorrected(logger, PlainText.Name(_http.Request.Path.ToString()), reason);
    }
}
