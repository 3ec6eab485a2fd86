using System.Data;
using System.Diagnostics.CodeAnalysis;
using Sampan.Transactional;

namespace Sampan.Steps;

/// <summary>Calls a transactional step, for a saga of this application or for one behind HTTP. Any thread.</summary>
internal sealed class TransactionalStep<
    T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>
    where TStep : ISagaStep<T>
{
    private readonly ITransactionLoop _loop;
    private readonly IsolationLevel _isolation;

    /// <summary>Finds the database of the class. Throws if the class is not transactional.</summary>
    public TransactionalStep(IServiceProvider services) =>
        (_loop, _isolation) = TransactionalClasses.Bind(services, typeof(TStep)) ?? throw new InvalidOperationException(
            $"{typeof(TStep).Name} has no database for its inbox. Mark the class with [Transactional<TDatabase>].");

    /// <summary>Calls the method of a step that the call asks for.</summary>
    public static Task<SagaAnswer> InvokeAsync(TStep step, T input, SagaCall call, CancellationToken stop)
    {
        if (call.IsUndo)
        {
            return ((IUndoableStep<T>)step).UndoAsync(input, call, stop);
        }

        if (call.IsConfirm)
        {
            return ((IConfirmableStep<T>)step).ConfirmAsync(input, call, stop);
        }

        return step.RunAsync(input, call, stop);
    }

    /// <summary>Runs a call through the inbox.</summary>
    /// <param name="call">The call.</param>
    /// <param name="read">Reads the input. Each attempt gets a copy, because an attempt can change its input.</param>
    /// <param name="caller">The services of the HTTP request, if there is one.</param>
    /// <param name="stop">Cancels the transaction.</param>
    public async Task<SagaAnswer> CallAsync(
        SagaCall call, Func<T> read, IServiceProvider? caller, CancellationToken stop)
    {
        if (FindMissingMethod(call) is { } mistake)
        {
            return SagaAnswer.Wrong(mistake);
        }

        var work = new UnitOfWork(
            call.Inbox,
            _isolation,
            (scope, end) => call.ResultOfAsync(InvokeAsync(scope.Create<TStep>(), read(), call, end)))
        {
            Name = typeof(TStep).Name,
            Caller = caller,
        };
        return SagaAnswer.Of(await _loop.RunAsync(work, stop).ConfigureAwait(false));
    }

    private static string? FindMissingMethod(SagaCall call)
    {
        if (call.IsUndo && !typeof(IUndoableStep<T>).IsAssignableFrom(typeof(TStep)))
        {
            return $"The call {call.Key} is an undo, but {typeof(TStep).Name} is not an IUndoableStep.";
        }

        if (call.IsConfirm && !typeof(IConfirmableStep<T>).IsAssignableFrom(typeof(TStep)))
        {
            return $"The call {call.Key} is a confirmation, but {typeof(TStep).Name} is not an IConfirmableStep.";
        }

        return null;
    }
}
