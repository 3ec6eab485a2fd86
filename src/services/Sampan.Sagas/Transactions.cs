using System.Data;
using System.Diagnostics.CodeAnalysis;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs the code of a request or a job in a transaction, together with its messages and the sagas that it starts. Get
/// it from dependency injection after <c>AddTransactions</c>. Any thread.
/// </summary>
/// <typeparam name="TDatabase">The type that <c>AddTransactions</c> has added.</typeparam>
public sealed class Transactions<TDatabase>
    where TDatabase : class
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly IServiceProvider _caller;
    private readonly IsolationLevel _isolation;

    internal Transactions(IServiceProvider caller, IsolationLevel isolation = IsolationLevel.Unspecified)
    {
        _caller = caller;
        _isolation = isolation;
    }

    /// <summary>Returns an object whose transactions have another isolation level.</summary>
    public Transactions<TDatabase> WithIsolation(IsolationLevel level) => new(_caller, level);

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

    /// <summary>The same for code with a result. The transaction commits whatever the result is.</summary>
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

    private async Task<TResult> CallForResultAsync<TResult>(
        Type service, Delegate given, Func<AttemptScope, Task<TResult>> code, CancellationToken stop)
    {
        TResult result = default!; // The call returns only after the code has set the result.
        await CallAsync(service, given, async scope => result = await code(scope).ConfigureAwait(false), stop)
            .ConfigureAwait(false);
        return result;
    }

    private async Task CallAsync(Type service, Delegate given, Func<AttemptScope, Task> code, CancellationToken stop)
    {
        var work = new UnitOfWork(call: null, IsolationOf(service), AttemptAsync)
        {
            Name = $"{given.Method.DeclaringType}.{given.Method.Name}",
            Caller = _caller,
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
            return _isolation;
        }

        if (stated.Database != typeof(TDatabase))
        {
            throw new InvalidOperationException(
                $"{service.Name} has [Transactional<{stated.Database.Name}>], so run it with "
                + $"Transactions<{stated.Database.Name}> instead of Transactions<{typeof(TDatabase).Name}>.");
        }

        return _isolation == IsolationLevel.Unspecified ? stated.Isolation : _isolation;
    }
}
