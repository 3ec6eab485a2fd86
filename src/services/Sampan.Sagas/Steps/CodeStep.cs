using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Calls;
using Sampan.Plan;
using Sampan.Transactional;

namespace Sampan.Steps;

/// <summary>A step that is a class of the program. Each call has a scope of its own.</summary>
internal sealed class CodeStep<
    T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
    IServiceProvider services, JsonTypeInfo<T> json) : IStepCode
    where TStep : ISagaStep<T>
{
    private readonly TransactionalStep<T, TStep>? _transactional =
        TransactionalClasses.Find(typeof(TStep)) is null ? null : new(services);

    private static bool HasUndo => typeof(IUndoableStep<T>).IsAssignableFrom(typeof(TStep));

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        var running = RunAsync(input, call, stop);
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        var outcome = running.IsCompletedSuccessfully
            ? await running.ConfigureAwait(false)
            : OutcomeOf(running.Exception?.GetBaseException());

        // A step that runs transactions itself can catch their exceptions.
        if (call.Inbox.Uses.Summary.Correct(outcome) is not { } corrected)
        {
            return outcome;
        }

        return corrected.Result == CallResult.RefusedInPart
            ? RefusalHeader.OutcomeOf(corrected.Reason, needsOperator: !HasUndo)
            : corrected;
    }

    private static CallOutcome OutcomeOf(Exception? failure) => failure switch
    {
        SagaRefusedException => new CallOutcome(CallResult.Refused, failure.Message),
        RpcException remote when remote.Trailers.GetValue(RefusalHeader.Name) is { } refusal =>
            RefusalHeader.OutcomeOf(
                RefusalHeader.ReasonOf(refusal), remote.StatusCode == StatusCode.Internal && !HasUndo),
        _ => new CallOutcome(CallResult.Unknown, failure?.Message ?? "the step was canceled"),
    };

    private static CallOutcome OutcomeOf(SagaAnswer answer, SagaCall call) => answer.Status switch
    {
        200 => new CallOutcome(CallResult.Done, string.Empty)
        {
            Value = answer.WriteResult is { } write ? JsonElement.Parse(write(call.Json)) : null,
        },
        422 => new CallOutcome(CallResult.Refused, answer.Reason),
        _ => new CallOutcome(CallResult.Unknown, answer.Reason),
    };

    private async Task<CallOutcome> RunAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        // The code can block its thread, also in a callback of the token. The caller must still be able to leave it.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        stop.ThrowIfCancellationRequested();
        using var own = new CancellationTokenSource();
        using var link = stop.Register(() => _ = own.CancelAsync());
        if (_transactional is not null)
        {
            var recorded = await _transactional.CallAsync(call, Read, caller: null, own.Token).ConfigureAwait(false);
            return OutcomeOf(recorded, call);
        }

        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var step = ActivatorUtilities.GetServiceOrCreateInstance<TStep>(scope.ServiceProvider);
            TransactionalClasses.RequirePlain(typeof(TStep), step.GetType());
            var answer = await TransactionalStep<T, TStep>.InvokeAsync(step, Read(), call, own.Token)
                .ConfigureAwait(false);
            return OutcomeOf(answer, call);
        }

        T Read() => input.Deserialize(json)
            ?? throw new InvalidOperationException($"The input of the saga is null, and not a {typeof(T).Name}.");
    }
}
