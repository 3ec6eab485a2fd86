using System.Data;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs the code of a request or a job in a transaction, together with its messages and the sagas that it starts. With
/// a <see cref="SagaCall"/>, the inbox skips duplicates. Get it from dependency injection after <c>AddTransactions</c>.
/// Any thread.
/// </summary>
/// <typeparam name="TDatabase">The type that <c>AddTransactions</c> has added.</typeparam>
public sealed class Transactions<TDatabase>
    where TDatabase : class
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly IServiceProvider _caller;

    internal Transactions(IServiceProvider caller) => _caller = caller;

    private IsolationLevel Isolation { get; init; } = IsolationLevel.Unspecified;

    private KeyValueStore? Store { get; init; }

    private string? InboxPrefix { get; init; }

    /// <summary>Returns an object whose transactions have another isolation level.</summary>
    public Transactions<TDatabase> WithIsolation(IsolationLevel level) =>
        new(_caller) { Isolation = level, Store = Store, InboxPrefix = InboxPrefix };

    /// <summary>
    /// Begins a transaction in a new scope, calls the code with a service of that scope, saves and commits. An
    /// exception rolls back all changes and messages. After a conflict, the code runs again in another scope.
    /// </summary>
    /// <typeparam name="TService">
    /// The database itself, or a class that injects it. It needs no registration.
    /// </typeparam>
    /// <param name="code">The code. It must reach the database only through its parameter.</param>
    /// <param name="stop">Cancels the transaction, unless its commit has begun.</param>
    /// <exception cref="System.Transactions.TransactionInDoubtException">The commit may have succeeded.</exception>
    public Task RunAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
        Func<TService, Task> code, CancellationToken stop = default)
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        return CallAsync(typeof(TService), code, scope => code(scope.Create<TService>()), stop);
    }

    /// <summary>The same for code that needs two services, such as the database and the outbox.</summary>
    /// <exception cref="System.Transactions.TransactionInDoubtException">The commit may have succeeded.</exception>
    public Task RunAsync<
        [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
        Func<TService, TOther, Task> code, CancellationToken stop = default)
        where TService : notnull
        where TOther : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        return CallAsync(typeof(TService), code, scope => code(scope.Create<TService>(), scope.Create<TOther>()), stop);
    }

    /// <summary>
    /// The same for code with a result. The transaction commits unless the result is <see cref="SagaAnswer.Refused"/>.
    /// </summary>
    /// <exception cref="System.Transactions.TransactionInDoubtException">The commit may have succeeded.</exception>
    public Task<TResult> RunAsync<[DynamicallyAccessedMembers(Constructors)] TService, TResult>(
        Func<TService, Task<TResult>> code, CancellationToken stop = default)
        where TService : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        return CallForResultAsync(typeof(TService), code, scope => code(scope.Create<TService>()), stop);
    }

    /// <summary>The same for code with two services and a result.</summary>
    /// <exception cref="System.Transactions.TransactionInDoubtException">The commit may have succeeded.</exception>
    public Task<TResult> RunAsync<
        [DynamicallyAccessedMembers(Constructors)] TService,
        [DynamicallyAccessedMembers(Constructors)] TOther,
        TResult>(
        Func<TService, TOther, Task<TResult>> code, CancellationToken stop = default)
        where TService : notnull
        where TOther : notnull
    {
        ArgumentNullException.ThrowIfNull(code);
        return CallForResultAsync(
            typeof(TService), code, scope => code(scope.Create<TService>(), scope.Create<TOther>()), stop);
    }

    /// <summary>
    /// Runs the code of a step, a message or a client's request in a transaction, unless the inbox has the call
    /// already. It returns only if the call has taken effect, now or earlier. The answer has the result of the first
    /// call. Use a call once in each database.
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
        where TService : notnull => CallOnceAsync(call, CallKind.Run, code, stop);

    /// <summary>The same for a call whose code needs two services.</summary>
    public Task<SagaAnswer> RunAsync<
        [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
        SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
        where TService : notnull
        where TOther : notnull => CallOnceAsync(call, CallKind.Run, code, stop);

    /// <summary>
    /// Runs the undo of a step in a transaction, if the step has run and has not been undone. Otherwise, a late call of
    /// the step is refused. A refusal of the undo throws, as that of a step does.
    /// </summary>
    public Task<SagaAnswer> UndoAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
        SagaCall call, Func<TService, Task<SagaAnswer>> code, CancellationToken stop = default)
        where TService : notnull => CallOnceAsync(call, CallKind.Undo, code, stop);

    /// <summary>The same for an undo whose code needs two services.</summary>
    public Task<SagaAnswer> UndoAsync<
        [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
        SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
        where TService : notnull
        where TOther : notnull => CallOnceAsync(call, CallKind.Undo, code, stop);

    /// <summary>
    /// Runs the confirmation of a reservation in a transaction, unless the inbox has it already. A refusal of the
    /// confirmation throws, as that of a step does.
    /// </summary>
    public Task<SagaAnswer> ConfirmAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
        SagaCall call, Func<TService, Task<SagaAnswer>> code, CancellationToken stop = default)
        where TService : notnull => CallOnceAsync(call, CallKind.Confirm, code, stop);

    /// <summary>The same for a confirmation whose code needs two services.</summary>
    public Task<SagaAnswer> ConfirmAsync<
        [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
        SagaCall call, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop = default)
        where TService : notnull
        where TOther : notnull => CallOnceAsync(call, CallKind.Confirm, code, stop);

    /// <summary>Returns an object for another key-value store or another prefix. Null keeps the current one.</summary>
    internal Transactions<TDatabase> WithKeys(KeyValueStore? store, string? inboxPrefix) =>
        new(_caller) { Isolation = Isolation, Store = store ?? Store, InboxPrefix = inboxPrefix ?? InboxPrefix };

    private static string NameOf(Delegate code) => $"{code.Method.DeclaringType}.{code.Method.Name}";

    private Task<SagaAnswer> CallOnceAsync<[DynamicallyAccessedMembers(Constructors)] TService>(
        SagaCall call, CallKind kind, Func<TService, Task<SagaAnswer>> code, CancellationToken stop)
        where TService : notnull =>
        EnterInboxAsync(call, kind, typeof(TService), code, scope => code(scope.Create<TService>()), stop);

    private Task<SagaAnswer> CallOnceAsync<
        [DynamicallyAccessedMembers(Constructors)] TService, [DynamicallyAccessedMembers(Constructors)] TOther>(
        SagaCall call, CallKind kind, Func<TService, TOther, Task<SagaAnswer>> code, CancellationToken stop)
        where TService : notnull
        where TOther : notnull => EnterInboxAsync(
            call, kind, typeof(TService), code, scope => code(scope.Create<TService>(), scope.Create<TOther>()), stop);

    // A refusal is thrown, because code that ignored a returned one would go on as if the call had taken effect.
    private async Task<SagaAnswer> EnterInboxAsync(
        SagaCall call,
        CallKind kind,
        Type service,
        Delegate code,
        Func<AttemptScope, Task<SagaAnswer>> attempt,
        CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(call);
        ArgumentNullException.ThrowIfNull(code);
        call.Json ??= LossWarnings.ForResults(_caller);
        var tenant = _caller.GetRequiredService<CurrentTenant>().Name;
        var target = new InboxPlace($"{typeof(TDatabase)} {InboxPrefix} {tenant}", Store);
        var answer = await call.Uses.RunAsync(target, EnterAsync).ConfigureAwait(false);
        return answer.IsDone ? answer : throw call.ExceptionOf(answer);

        Task<SagaAnswer> EnterAsync(Action<InboxPlace> claim)
        {
            call.Require(kind);
            var work = new UnitOfWork(call, IsolationOf(service), (scope, _) => attempt(scope))
            {
                Name = NameOf(code),
                Caller = _caller,
                Store = Store,
                InboxPrefix = InboxPrefix,
                Claim = claim,
            };
            return TransactionalClasses.LoopOf(_caller, typeof(TDatabase)).RunAsync(work, stop);
        }
    }

    private async Task<TResult> CallForResultAsync<TResult>(
        Type service, Delegate given, Func<AttemptScope, Task<TResult>> code, CancellationToken stop)
    {
        TResult result = default!; // The call returns only after the code has set the result.
        SagaRefusedException? rollback = null;
        try
        {
            await CallAsync(service, given, AttemptAsync, stop).ConfigureAwait(false);
        }
        catch (SagaRefusedException thrown) when (thrown == rollback)
        {
            // The result is the refusal.
        }

        return result;

        async Task AttemptAsync(AttemptScope scope)
        {
            result = await code(scope).ConfigureAwait(false);

            // A refusal states that the code has no effect. Code that omits its call compiles, and arrives here.
            if (result is SagaAnswer { IsDone: false } refusal)
            {
                rollback = new SagaRefusedException(refusal.Reason);
                throw rollback;
            }
        }
    }

    private async Task CallAsync(Type service, Delegate given, Func<AttemptScope, Task> code, CancellationToken stop)
    {
        var work = new UnitOfWork(call: null, IsolationOf(service), AttemptAsync)
        {
            Name = NameOf(given),
            Caller = _caller,
            Store = Store,
        };
        await TransactionalClasses.LoopOf(_caller, typeof(TDatabase)).RunAsync(work, stop).ConfigureAwait(false);

        async Task<SagaAnswer> AttemptAsync(AttemptScope scope, CancellationToken end)
        {
            await code(scope).ConfigureAwait(false);
            return SagaAnswer.Done;
        }
    }

    private IsolationLevel IsolationOf(Type service)
    {
        if (TransactionalClasses.Find(service) is not { } stated)
        {
            return Isolation;
        }

        if (stated.Database != typeof(TDatabase))
        {
            throw new InvalidOperationException(
                $"{service.Name} has [Transactional<{stated.Database.Name}>], so run it with "
                + $"Transactions<{stated.Database.Name}> instead of Transactions<{typeof(TDatabase).Name}>.");
        }

        return Isolation == IsolationLevel.Unspecified ? stated.Isolation : Isolation;
    }
}
