using System.Data;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Idempotency;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Runs the code of a request or a job in a transaction, together with its messages and the sagas that it starts. With
/// an idempotency key or a <c>SagaCall</c>, the inbox skips duplicates. Get it from dependency injection after
/// <c>AddTransactions</c>. Any thread.
/// </summary>
/// <typeparam name="TDatabase">The type that <c>AddTransactions</c> has added.</typeparam>
public sealed class Transactions<TDatabase>
    where TDatabase : class
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly Choices _choices;

    internal Transactions(IServiceProvider caller)
        : this(caller, new Choices())
    {
    }

    private Transactions(IServiceProvider caller, Choices choices)
    {
        Caller = caller;
        _choices = choices;
    }

    /// <summary>The services of the request or the job.</summary>
    internal IServiceProvider Caller { get; }

    /// <summary>Returns an object whose transactions have another isolation level.</summary>
    public Transactions<TDatabase> WithIsolation(IsolationLevel level) =>
        new(Caller, _choices with { Isolation = level });

    /// <summary>
    /// Returns an object whose transaction takes effect once for the header <c>Idempotency-Key</c> of the current HTTP
    /// request. A retry skips the code, and gets the stored result. An exception stores nothing. The key belongs to
    /// its user and its tenant. If it returns with another method, URL or body, <c>RunAsync</c> throws an
    /// <see cref="IdempotencyKeyException"/>.
    /// </summary>
    /// <param name="user">The owner of the key; by default, the authenticated user of the request.</param>
    /// <exception cref="IdempotencyKeyException">The header is missing or invalid.</exception>
    public Transactions<TDatabase> WithIdempotencyHeader(string? user = null) =>
        new(Caller, _choices with { Key = RequestKey.OfHeader(Caller, user) });

    /// <summary>Like <see cref="WithIdempotencyHeader"/>, for a key from elsewhere. Call it for each retry.</summary>
    /// <param name="operation">A name that stays the same in all versions. Each operation has its own keys.</param>
    /// <param name="key">The key, with up to 255 characters.</param>
    /// <param name="request">All that the caller asks for. It is compared as JSON.</param>
    /// <param name="user">The owner of the key; by default, the user of the HTTP request if there is one.</param>
    /// <exception cref="IdempotencyKeyException">The key is missing or invalid.</exception>
    /// <exception cref="InvalidOperationException">The request cannot be compared, such as a stream.</exception>
    public Transactions<TDatabase> WithIdempotencyKey<TRequest>(
        string operation, string? key, TRequest request, string? user = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(operation);
        var values = Caller.GetRequiredService<RequestValues>().Describe(request);
        return new(Caller, _choices with { Key = RequestKey.Of(Caller, operation, key, values, user) });
    }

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
    /// The same for code with a result. The transaction commits unless the result is <c>SagaAnswer.Refused</c>.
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

    /// <summary>Returns an object for another key-value store or another prefix. Null keeps the current one.</summary>
    internal Transactions<TDatabase> WithKeys(KeyValueStore? store, string? inboxPrefix) => new(
        Caller, _choices with { Store = store ?? _choices.Store, InboxPrefix = inboxPrefix ?? _choices.InboxPrefix });

    /// <summary>Runs the code of a call that the application has passed, unless the inbox has the call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="code">The code.</param>
    /// <param name="check">Throws if the call must not run.</param>
    /// <param name="stop">Cancels the transaction.</param>
    internal Task<WorkResult> EnterInboxAsync(InboxCall call, PassedCode code, Action? check, CancellationToken stop)
    {
        if (_choices.Key is not null && call.Kind != InboxCall.Kinds.Request)
        {
            throw new InvalidOperationException("A transaction has either an idempotency key or a call, but not both.");
        }

        var tenant = Caller.GetRequiredService<CurrentTenant>().Name;
        var target = new InboxPlace($"{typeof(TDatabase)} {_choices.InboxPrefix} {tenant}", _choices.Store);
        return call.Uses.RunAsync(target, claim =>
        {
            check?.Invoke();
            return LoopAsync(call, code, claim, stop);
        });
    }

    private async Task<TResult> CallForResultAsync<TResult>(
        Type service, Delegate given, Func<AttemptScope, Task<TResult>> code, CancellationToken stop)
    {
        if (_choices.Key is { } key)
        {
            return await CallOnceAsync(key, service, given, code, stop).ConfigureAwait(false);
        }

        TResult result = default!; // The call returns only after the code has set the result.
        try
        {
            await CallAsync(service, given, AttemptAsync, stop).ConfigureAwait(false);
        }
        catch (RollbackException)
        {
            // The result is the refusal.
        }

        return result;

        async Task AttemptAsync(AttemptScope scope)
        {
            result = await code(scope).ConfigureAwait(false);

            // A refusal states that the code has no effect. Code that omits its call compiles, and arrives here.
            if (result is IRefusal { Refusal: { } reason })
            {
                throw new RollbackException(reason);
            }
        }
    }

    private Task CallAsync(Type service, Delegate given, Func<AttemptScope, Task> code, CancellationToken stop)
    {
        return _choices.Key is { } key
            ? LoadAsync(key, service, given, AttemptAsync, stop)
            : LoopAsync(call: null, new PassedCode(service, given, AttemptAsync), claim: null, stop);

        async Task<WorkResult> AttemptAsync(AttemptScope scope)
        {
            await code(scope).ConfigureAwait(false);
            return WorkResult.Done;
        }
    }

    // The first call gets the stored result too, so that it cannot differ from that of a retry.
    private async Task<TResult> CallOnceAsync<TResult>(
        RequestKey key, Type service, Delegate given, Func<AttemptScope, Task<TResult>> code, CancellationToken stop)
    {
        var results = Caller.GetRequiredService<StoredResults>();
        results.Check<TResult>();
        return results.Read<TResult>(await LoadAsync(key, service, given, AttemptAsync, stop).ConfigureAwait(false));

        async Task<WorkResult> AttemptAsync(AttemptScope scope)
        {
            var result = await code(scope).ConfigureAwait(false);
            return WorkResult.DoneWith(() => results.Write(result));
        }
    }

    private async Task<string> LoadAsync(
        RequestKey key, Type service, Delegate given, Func<AttemptScope, Task<WorkResult>> code, CancellationToken stop)
    {
        var call = await key.CallForAsync(Caller.GetRequiredService<CurrentTenant>().Find()).ConfigureAwait(false);
        var fingerprint = await key.ReadFingerprintAsync(stop).ConfigureAwait(false);
        var passed = new PassedCode(service, given, AttemptAsync);
        var stored = await EnterInboxAsync(call, passed, check: null, stop).ConfigureAwait(false);
        return key.Load(fingerprint, stored.WriteJson());

        async Task<WorkResult> AttemptAsync(AttemptScope scope)
        {
            var result = await code(scope).ConfigureAwait(false);
            return WorkResult.DoneWith(() => RequestKey.Store(fingerprint, result.WriteJson() ?? string.Empty));
        }
    }

    private async Task<WorkResult> LoopAsync(
        InboxCall? call, PassedCode code, Action<InboxPlace>? claim, CancellationToken stop)
    {
        var work = new UnitOfWork(call, IsolationOf(code.Service), (scope, _) => code.RunAsync(scope))
        {
            Name = code.Name,
            Caller = Caller,
            Store = _choices.Store,
            InboxPrefix = _choices.InboxPrefix,
            Claim = claim,
        };
        return await TransactionalClasses.LoopOf(Caller, typeof(TDatabase)).RunAsync(work, stop).ConfigureAwait(false);
    }

    private IsolationLevel IsolationOf(Type service)
    {
        if (TransactionalClasses.Find(service) is not { } stated)
        {
            return _choices.Isolation;
        }

        if (stated.Database != typeof(TDatabase))
        {
            throw new InvalidOperationException(
                $"{service.Name} has [Transactional<{stated.Database.Name}>], so run it with "
                + $"Transactions<{stated.Database.Name}> instead of Transactions<{typeof(TDatabase).Name}>.");
        }

        return _choices.Isolation == IsolationLevel.Unspecified ? stated.Isolation : _choices.Isolation;
    }

    // What the methods whose names begin with With have set.
    private sealed record Choices(
        IsolationLevel Isolation = IsolationLevel.Unspecified,
        KeyValueStore? Store = null,
        string? InboxPrefix = null,
        RequestKey? Key = null);
}
