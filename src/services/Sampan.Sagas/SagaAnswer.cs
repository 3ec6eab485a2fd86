using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>What a service answers to a saga. Endpoints return it as their result.</summary>
public sealed class SagaAnswer : IResult, IRefusal
{
    private SagaAnswer(int status, string reason)
    {
        Status = status;
        Reason = reason;
    }

    /// <summary>The call has taken effect, now or earlier.</summary>
    public static SagaAnswer Done { get; } = new(StatusCodes.Status200OK, string.Empty);

    /// <summary>The status of the HTTP answer.</summary>
    public int Status { get; }

    /// <summary>Why the call has no effect; empty if it is done.</summary>
    public string Reason { get; }

    /// <inheritdoc/>
    string? IRefusal.Refusal => IsDone ? null : Reason;

    /// <summary>Whether the call has taken effect.</summary>
    internal bool IsDone => Status == StatusCodes.Status200OK;

    /// <summary>Writes the result with the JSON options of the application; null if there is no result.</summary>
    internal Func<JsonSerializerOptions?, string>? WriteResult { get; private init; }

    /// <summary>The call has taken effect, and has a result. An endpoint sends the result as JSON.</summary>
    public static SagaAnswer DoneWith<TResult>(TResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        return DoneWithJson(json => JsonSerializer.Serialize(result, StepResultType.JsonOf<TResult>(json)));
    }

    /// <summary>The call has no effect, and never will. The saga undoes its earlier steps.</summary>
    public static SagaAnswer Refused(string reason) => new(StatusCodes.Status422UnprocessableEntity, reason);

    /// <inheritdoc/>
    [SuppressMessage("Design", "CA1062", Justification = "ASP.NET Core gives the request.")]
    public Task ExecuteAsync(HttpContext httpContext) => WriteResult is { } write
        ? TypedResults.Text(write(LossWarnings.ForResults(httpContext.RequestServices)), "application/json")
            .ExecuteAsync(httpContext)
        : IsDone ? TypedResults.Ok().ExecuteAsync(httpContext)
        : TypedResults.Problem(Reason, statusCode: Status).ExecuteAsync(httpContext);

    /// <summary>The call has taken effect, and this function returns the JSON of its result.</summary>
    internal static SagaAnswer DoneWithJson(Func<JsonSerializerOptions?, string> write) =>
        new(StatusCodes.Status200OK, string.Empty) { WriteResult = write };

    /// <summary>Returns the answer for what a loop has returned.</summary>
    internal static SagaAnswer Of(WorkResult result)
    {
        if (result.Refusal is { } reason)
        {
            return Refused(reason);
        }

        return result.WriteJson() is { } json ? DoneWithJson(_ => json) : Done;
    }

    /// <summary>The request is not the call of a saga.</summary>
    internal static SagaAnswer Wrong(string reason) => new(StatusCodes.Status400BadRequest, reason);
}
