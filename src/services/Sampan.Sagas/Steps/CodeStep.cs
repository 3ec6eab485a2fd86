using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Plan;

namespace Sampan.Steps;

/// <summary>A step that is a class of the program. Each call has a scope of its own.</summary>
internal sealed class CodeStep<
    T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
    IServiceScopeFactory scopes, JsonTypeInfo<T> json) : IStepCode
    where TStep : ISagaStep<T>
{
    private static bool HasUndo => typeof(IUndoableStep<T>).IsAssignableFrom(typeof(TStep));

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(JsonElement input, SagaCall call, CancellationToken stop)
    {
        SagaAnswer? inbox = null;
        var hasEffect = false;
        call.Answered = answer => (inbox, hasEffect) = (answer.After(inbox), hasEffect || answer.IsDone);
        var running = RunAsync(input, call, stop);
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        var outcome = running.IsCompletedSuccessfully
            ? await running.ConfigureAwait(false)
            : OutcomeOf(running.Exception?.GetBaseException());

        if (outcome.Result == CallResult.Refused && inbox is { IsDone: true } && call.Uses is { } uses
            && Mistakes.IsRefused(uses.Services, DefaultCase.RefusalAfterDone, RefusalHeader.Dispute))
        {
            return new CallOutcome(CallResult.Disputed, RefusalHeader.Dispute);
        }

        if (outcome.Result == CallResult.Done && call.Uses?.HidesFailure() == true)
        {
            return new CallOutcome(CallResult.Unknown, InboxUses.Unfinished);
        }

        outcome = call.Uses is { NeedsUndo: true } ? outcome.AfterLostAnswer(HasUndo) : outcome;

        // The step can ignore the answer of its inbox.
        return inbox is not { IsDone: false } || (outcome.Result == CallResult.Refused && !hasEffect) ? outcome
            : inbox.Code == 422 ? RefusalHeader.OutcomeOf(
                inbox.Reason, inbox.WasChecked && !HasUndo && outcome.Result != CallResult.Refused)
            : OutcomeOf(inbox, call);
    }

    private static CallOutcome OutcomeOf(Exception? failure) => failure switch
    {
        SagaRefusedException => new CallOutcome(CallResult.Refused, failure.Message),
        RpcException remote when remote.Trailers.GetValue(RefusalHeader.Name) is { } refusal =>
            RefusalHeader.OutcomeOf(
                RefusalHeader.ReasonOf(refusal), remote.StatusCode == StatusCode.Internal && !HasUndo),
        _ => new CallOutcome(CallResult.Unknown, failure?.Message ?? "the step was canceled"),
    };

    private static CallOutcome OutcomeOf(SagaAnswer answer, SagaCall call) => answer.Code switch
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
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var step = ActivatorUtilities.GetServiceOrCreateInstance<TStep>(scope.ServiceProvider);
            var value = input.Deserialize(json)
                ?? throw new InvalidOperationException($"The input of the saga is null, and not a {typeof(T).Name}.");
            var answer = call.IsUndo
                ? await ((IUndoableStep<T>)step).UndoAsync(value, call, own.Token).ConfigureAwait(false)
                : call.IsConfirm
                    ? await ((IConfirmableStep<T>)step).ConfirmAsync(value, call, own.Token).ConfigureAwait(false)
                : await step.RunAsync(value, call, own.Token).ConfigureAwait(false);
            return OutcomeOf(answer, call);
        }
    }
}
