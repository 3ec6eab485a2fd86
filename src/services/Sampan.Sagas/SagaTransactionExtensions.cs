using System.Diagnostics.CodeAnalysis;
using Sampan.Calls;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Passes a <see cref="SagaCall"/> to the inbox of a database, for code that cannot be a transactional class.
/// </summary>
public static class SagaTransactionExtensions
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    extension<TDatabase>(Transactions<TDatabase> transactions)
        where TDatabase : class
    {
        /// <summary>
        /// Runs the code of a step, a message or a client's request in a transaction, unless the inbox has the call
        /// already. It returns only if the call has taken effect, now or earlier. The answer has the result of the
        /// first call. Use a call once in each database.
        /// </summary>
        /// <param name="call">The call. It must be neither an undo nor a confirmation.</param>
        /// <param name="code">The code. A refusal rolls back its changes and messages.</param>
        /// <param name="stop">Cancels the transaction, unless its commit has begun.</param>
        /// <exception cref="SagaRefusedException">
        /// The code or the inbox has refused the call. Let it pass: an endpoint then answers with status 422, a step is
        /// refused, and a message becomes a dead letter.
        /// </exception>
        /// <exception cref="Grpc.Core.RpcException">The same for the call of a gRPC service.</exception>
        public Task<SagaAnswer> RunAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
            SagaCall call, Func<TService, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull => CallAsync(transactions, call, CallKind.Run, code, stop);

        /// <summary>The same for a call whose code needs two services.</summary>
        public Task<SagaAnswer> RunAsync<
            [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
            SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull
            where TOther : notnull => CallAsync(transactions, call, CallKind.Run, code, stop);

        /// <summary>
        /// Runs the undo of a step in a transaction, if the step has run and has not been undone. Otherwise, a late
        /// call of the step is refused. A refusal of the undo throws, as that of a step does.
        /// </summary>
        public Task<SagaAnswer> UndoAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
            SagaCall call, Func<TService, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull => CallAsync(transactions, call, CallKind.Undo, code, stop);

        /// <summary>The same for an undo whose code needs two services.</summary>
        public Task<SagaAnswer> UndoAsync<
            [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
            SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull
            where TOther : notnull => CallAsync(transactions, call, CallKind.Undo, code, stop);

        /// <summary>
        /// Runs the confirmation of a reservation in a transaction, unless the inbox has it already. A refusal of the
        /// confirmation throws, as that of a step does.
        /// </summary>
        public Task<SagaAnswer> ConfirmAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
            SagaCall call, Func<TService, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull => CallAsync(transactions, call, CallKind.Confirm, code, stop);

        /// <summary>The same for a confirmation whose code needs two services.</summary>
        public Task<SagaAnswer> ConfirmAsync<
            [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
            SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
            where TService : notnull
            where TOther : notnull => CallAsync(transactions, call, CallKind.Confirm, code, stop);
    }

    private static Task<SagaAnswer> CallAsync<TDatabase, [DynamicallyAccessedMembers(Constructors)] TService>(
        Transactions<TDatabase> transactions,
        SagaCall call,
        CallKind kind,
        Func<TService, Task<SagaAnswer>> code,
        CancellationToken stop)
        where TDatabase : class
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        var passed = new PassedCode(
            typeof(TService), code, scope => call.ResultOfAsync(code(scope.Create<TService>())));
        return EnterInboxAsync(transactions, call, kind, passed, stop);
    }

    private static Task<SagaAnswer> CallAsync<
        TDatabase,
        [DynamicallyAccessedMembers(Constructors)] TService,
        [DynamicallyAccessedMembers(Constructors)] TOther>(
        Transactions<TDatabase> transactions,
        SagaCall call,
        CallKind kind,
        Func<TService, TOther, Task<SagaAnswer>> code,
        CancellationToken stop)
        where TDatabase : class
        where TService : notnull
        where TOther : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        var passed = new PassedCode(
            typeof(TService),
            code,
            scope => call.ResultOfAsync(code(scope.Create<TService>(), scope.Create<TOther>())));
        return EnterInboxAsync(transactions, call, kind, passed, stop);
    }

    // A refusal is thrown, because code that ignored a returned one would go on as if the call had taken effect.
    private static async Task<SagaAnswer> EnterInboxAsync<TDatabase>(
        Transactions<TDatabase> transactions, SagaCall call, CallKind kind, PassedCode code, CancellationToken stop)
        where TDatabase : class
    {
        ArgumentNullException.ThrowIfNull(call);
        call.Json ??= LossWarnings.ForResults(transactions.Caller);
        var result = await transactions.EnterInboxAsync(call.Inbox, code, () => call.Require(kind), stop)
            .ConfigureAwait(false);
        return result.Refusal is { } reason ? throw call.ExceptionOf(reason) : SagaAnswer.Of(result);
    }
}
