using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;
using Sampan.Inbox;

namespace Sampan.Transactional;

/// <summary>
/// Runs transactional code in the key-value store, whose transactions retry their conflicts. Any thread.
/// </summary>
internal sealed class KeyLoop(IServiceProvider services, KeyValueStore store, string inboxPrefix, TimeSpan retention)
    : ITransactionLoop
{
    private readonly CurrentTransaction _current = services.GetRequiredService<CurrentTransaction>();
    private readonly KeyOrders _orders = services.GetRequiredService<KeyOrders>();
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
    public async Task<SagaAnswer> RunAsync(UnitOfWork work, CancellationToken stop)
    {
        Resolve(work.Isolation);
        await _current.RequireNoneAsync(AttemptPlan.Nested).ConfigureAwait(false);
        var target = work.Store ?? store;
        List<KeyAttempt> attempts = [];
        KeyTransaction? committed = null;
        try
        {
            if (work.Call is not { } call)
            {
                var result = await target.TransactAsync(AttemptAsync, cancellation: stop).ConfigureAwait(false);
                committed = attempts[^1].Keys;
                return result;
            }

            var prefix = work.InboxPrefix ?? inboxPrefix;
            foreach (var group in call.Groups)
            {
                await _groups.EnsureAsync(target, prefix, group, stop).ConfigureAwait(false);
            }

            // After a conflict with a copy of the call, the last transaction does not run the code.
            var inbox = new KeyInbox(call, target, prefix, retention, AttemptAsync) { Caller = _names.CallerOf(work) };
            work.Claim?.Invoke(inbox.Place);
            var answer = await inbox.ExecuteAsync(stop).ConfigureAwait(false);
            committed = answer.IsDone ? inbox.LastTransaction : null;
            return answer;
        }
        finally
        {
            attempts.ForEach(attempt => attempt.Finish(hasCommitted: attempt.Keys == committed));
        }

        Task<SagaAnswer> AttemptAsync(KeyTransaction keys)
        {
            keys.Scope = _scope;
            attempts.Add(new KeyAttempt(keys, _orders) { AcceptsOrders = target == store });
            return CallAsync(work, attempts[^1]);
        }
    }

    /// <inheritdoc/>
    public Task RecordAsync(DerivedGroup group, CancellationToken stop) =>
        _groups.EnsureAsync(store, inboxPrefix, group, stop);

    private async Task<SagaAnswer> CallAsync(UnitOfWork work, KeyAttempt attempt)
    {
        var keys = attempt.Keys;
        _current.Enter(attempt);
        try
        {
            var scope = new AttemptScope(services, work.Caller);
            await using var ending = scope.ConfigureAwait(false);
            scope.Services.GetRequiredService<Slot>().Keys = keys;
            var answer = await work.RunAsync(scope, keys.Cancellation).ConfigureAwait(false);
            return answer.IsDone ? answer : throw new SagaRefusedException(answer.Reason);
        }
        finally
        {
            attempt.Seal();
        }
    }

    /// <summary>The scoped service from which the classes of an attempt get their transaction.</summary>
    internal sealed class Slot
    {
        public KeyTransaction? Keys { get; set; }
    }
}
