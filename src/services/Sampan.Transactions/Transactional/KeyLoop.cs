using System.Data;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;
using Sampan.Transactions;

namespace Sampan.Transactional;

/// <summary>
/// Runs transactional code in the key-value store, whose transactions retry their conflicts. Any thread.
/// </summary>
internal sealed class KeyLoop(IServiceProvider services, KeySettings settings) : ITransactionLoop
{
    private readonly KeyValueStore _store = settings.Store;
    private readonly NameScope? _scope = services.GetService<NameScope>();
    private readonly InboxNames _names = new(services);
    private readonly GroupKeys _groups = new();

    /// <inheritdoc/>
    public IsolationLevel Resolve(IsolationLevel stated)
    {
        if (stated is not (IsolationLevel.Unspecified or IsolationLevel.Serializable))
        {
            throw new InvalidOperationException(
                $"The isolation level is {stated}; in the key-value store, it is always Serializable.");
        }

        return IsolationLevel.Serializable;
    }

    /// <inheritdoc/>
    public async Task<WorkResult> RunAsync(UnitOfWork work, CancellationToken stop)
    {
        Resolve(work.Isolation);
        await CurrentTransaction.RequireNoneAsync(AttemptPlan.Nested).ConfigureAwait(false);
        var store = work.Store ?? _store;
        if (work.Call is not { } call)
        {
            return await store.TransactAsync(AttemptAsync, cancellation: stop).ConfigureAwait(false);
        }

        var prefix = work.InboxPrefix ?? settings.InboxPrefix;
        foreach (var group in call.Groups)
        {
            await _groups.EnsureAsync(store, prefix, group, stop).ConfigureAwait(false);
        }

        var inbox = new KeyInbox(call, store, prefix, settings.Retention, AttemptAsync)
        {
            Caller = _names.CallerOf(work),
        };
        work.Claim?.Invoke(inbox.Place);
        return await inbox.ExecuteAsync(stop).ConfigureAwait(false);

        Task<WorkResult> AttemptAsync(KeyTransaction keys) => CallAsync(work, store);
    }

    /// <inheritdoc/>
    public Task RecordAsync(HandlerGroupName group, CancellationToken stop) =>
        _groups.EnsureAsync(_store, settings.InboxPrefix, group, stop);

    private async Task<WorkResult> CallAsync(UnitOfWork work, KeyValueStore store)
    {
        var attempt = KeyAttempt.Find(store) ?? throw new UnreachableException("The store calls this function.");
        attempt.IsTransactionalCode = true;
        attempt.Keys.Scope = _scope;
        var scope = new AttemptScope(services, work.Caller);
        await using var ending = scope.ConfigureAwait(false);
        scope.Services.GetRequiredService<Slot>().Keys = attempt.Keys;
        var result = await work.RunAsync(scope, attempt.Keys.Cancellation).ConfigureAwait(false);
        if (result.Refusal is { } reason)
        {
            throw new RollbackException(reason);
        }

        attempt.RunChecks();
        return result;
    }

    /// <summary>The scoped service from which the classes of an attempt get their transaction.</summary>
    internal sealed class Slot
    {
        public KeyTransaction? Keys { get; set; }
    }
}
