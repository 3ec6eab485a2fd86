using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Serving;

/// <summary>Answers requests whose endpoint threw an exception of a group.</summary>
internal static class ProblemAnswers
{
    // An election takes about this time.
    private const string RetrySeconds = "1";

    /// <summary>Calls the rest of the application.</summary>
    public static async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (KeyConditionException refusal) when (!context.Response.HasStarted)
        {
            await AnswerAsync(context, StatusCodes.Status409Conflict, refusal.Message).ConfigureAwait(false);
        }
        catch (CommandException refusal) when (!context.Response.HasStarted)
        {
            var status = IsTooLarge(refusal) ? StatusCodes.Status413PayloadTooLarge : StatusCodes.Status409Conflict;
            await AnswerAsync(context, status, refusal.Message).ConfigureAwait(false);
        }
        catch (ArgumentException refusal) when (!context.Response.HasStarted
            && refusal.InnerException is RaftException
            {
                Code: RaftErrorCode.TooLarge or RaftErrorCode.InvalidRequest,
            } limit)
        {
            // The key-value store has refused the size of a key, a value or a write.
            var status = IsTooLarge(refusal) ? StatusCodes.Status413PayloadTooLarge : StatusCodes.Status400BadRequest;
            await AnswerAsync(context, status, limit.Message).ConfigureAwait(false);
        }
        catch (RaftException failure) when (!context.Response.HasStarted && StatusOf(failure) is not null)
        {
            await AnswerAsync(context, StatusOf(failure) ?? 0, failure.Message).ConfigureAwait(false);
        }
    }

    private static bool IsTooLarge(Exception refusal) =>
        refusal.InnerException is RaftException { Code: RaftErrorCode.TooLarge };

    /// <summary>The status of the answer; null for failures that do not end by themselves.</summary>
    private static int? StatusOf(RaftException failure) => failure switch
    {
        { IsFinal: true } or
        {
            Code: RaftErrorCode.Poisoned or RaftErrorCode.ReadFailed or RaftErrorCode.InvalidRequest
            or RaftErrorCode.AccessDenied or RaftErrorCode.NoEndpoint
        } => null,
        { Outcome: RequestOutcome.Unknown } => StatusCodes.Status504GatewayTimeout,
        { Code: RaftErrorCode.TooLarge } => StatusCodes.Status413PayloadTooLarge,
        { Code: RaftErrorCode.IdConflict } => StatusCodes.Status422UnprocessableEntity,
        { Code: RaftErrorCode.InvalidChange or RaftErrorCode.BadTarget } => StatusCodes.Status409Conflict,
        _ => StatusCodes.Status503ServiceUnavailable,
    };

    private static Task AnswerAsync(HttpContext context, int status, string detail)
    {
        context.Response.Clear();
        if (status == StatusCodes.Status503ServiceUnavailable)
        {
            context.Response.Headers[HeaderNames.RetryAfter] = RetrySeconds;
        }

        return TypedResults.Problem(detail, statusCode: status).ExecuteAsync(context);
    }
}
