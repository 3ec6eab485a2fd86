using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Infrastructure;
using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>
/// Finds a failure that the work of an inbox returns instead of throwing. C# converts each task with a result to a
/// plain task, so the inbox would record such work as done.
/// </summary>
internal static class WorkResult
{
    /// <summary>Awaits work that should have no result. Throws if it returns a refusal.</summary>
    public static async Task AwaitAsync(SagaCall call, Task work)
    {
        await work.ConfigureAwait(false);
        var value = Read(work, "Result");
        Check(call, value, isFailure: value is false);
    }

    /// <summary>Returns the answer for the result of work. Throws if that is a refusal.</summary>
    public static SagaAnswer AnswerOf<TResult>(SagaCall call, TResult result)
    {
        Check(call, result, isFailure: false);
        return result as SagaAnswer ?? SagaAnswer.DoneWith(result);
    }

    private static void Check<TValue>(SagaCall call, TValue value, bool isFailure)
    {
        if (value is SagaAnswer { Code: StatusCodes.Status422UnprocessableEntity } refusal)
        {
            throw new SagaRefusedException(refusal.Reason);
        }

        if (call.Uses is not { } uses)
        {
            return;
        }

        if (isFailure || IsHttpError(value))
        {
            Mistakes.Report(uses.Services, DefaultCase.FailureAsInboxResult, Describe(call, value));
        }
        else if (LooksFailed(value))
        {
            // A stored row can have such a property too, for example the record of a declined payment.
            Mistakes.Log(uses.Services, Describe(call, value));
        }
    }

    private static string Describe<TValue>(SagaCall call, TValue value) =>
        $"The work of {PlainText.Line(call.Key)} returns a failure as a {value?.GetType().Name}, but the inbox "
        + "records all work that returns as done. To refuse the call, throw a SagaRefusedException.";

    private static bool IsHttpError<TValue>(TValue value) => value switch
    {
        INestedHttpResult nested => nested.Result is IStatusCodeHttpResult { StatusCode: >= 400 },
        IConvertToActionResult action => action.Convert() is IStatusCodeActionResult { StatusCode: >= 400 },
        _ => value is IStatusCodeHttpResult { StatusCode: >= 400 } or IStatusCodeActionResult { StatusCode: >= 400 },
    };

    // The properties are those of the common libraries for result types.
    private static bool LooksFailed<TValue>(TValue value) =>
        (Read(value, "IsSuccess") ?? Read(value, "Succeeded") ?? Read(value, "Success")) is false
        || (Read(value, "IsFailure") ?? Read(value, "IsError")) is true;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A trimmed property is only not checked.")]
    private static object? Read<TValue>(TValue value, string name) => (value, name) switch
    {
        (Task<SagaAnswer> answer, "Result") => answer.Result,
        (Task<bool> flag, "Result") => flag.Result,
        _ => Array.Find(value?.GetType().GetProperties() ?? [], one => one.CanRead
            && string.Equals(one.Name, name, StringComparison.Ordinal))?.GetValue(value),
    };
}
