using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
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
        if (_transactional is not null)
        {
            return await CallOnceAsync(input, call, stop).ConfigureAwait(false);
        }

        for (var attempt = 1; ; attempt++)
        {
            var uses = call.Uses = InboxUses.Repeatable(services);
            var outcome = await CallOnceAsync(input, call, stop).ConfigureAwait(false);
            if (uses.Conflict is null)
            {
                return outcome;
            }

            if (attempt == AttemptPlan.AttemptsMax)
            {
                return new CallOutcome(CallResult.Unknown, uses.Conflict.GetBaseException().Message);
            }
        }
    }

    private async Task<CallOutcome> CallOnceAsync(JsonElement input, SagaCall call, CancellationToken stop)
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

        // The checks below are for steps that call the inbox themselves.
        if (call.Uses is not { Conflict: null } uses)
        {
            return outcome;
        }

        if (outcome.Result == CallResult.Refused && inbox is { IsDone: true }
            && Mistakes.IsRefused(uses.Services, DefaultCase.RefusalAfterDone, RefusalHeader.Dispute))
        {
            return new CallOutcome(CallResult.Disputed, RefusalHeader.Dispute);
        }

        if (outcome.Result == CallResult.Done && uses.HidesFailure())
        {
            return new CallOutcome(CallResult.Unknown, InboxUses.Unfinished);
        }

        outcome = uses.NeedsUndo ? outcome.AfterLostAnswer(HasUndo) : outcome;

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
