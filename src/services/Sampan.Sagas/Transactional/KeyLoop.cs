using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;

namespace Sampan.Transactional;

/// <summary>
/// Runs transactional code in the key-value store, whose transactions retry their conflicts. Any thread.
/// </summary>
internal sealed class KeyLoop(IServiceProvider services, KeyValueStore store, string inboxPrefix, TimeSpan retention)
    : ITransactionLoop
{
    private readonly CurrentTransaction _current = services.GetRequiredService<CurrentTransaction>();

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
        List<RunningTransaction> attempts = [];
        var isDone = false;
        try
        {
            var answer = work.Call is { } call
                ? await new KeyInbox(call.WithInboxKeys(inboxPrefix, retention), store, AttemptAsync, stop)
                    .ExecuteAsync(call.IsUndo).ConfigureAwait(false)
                : await store.TransactAsync(AttemptAsync, cancellation: stop).ConfigureAwait(false);
            isDone = answer.IsDone;
            return answer;
        }
        finally
        {
            attempts.ForEach(attempt => attempt.End(hasCommitted: isDone && attempt == attempts[^1]));
        }

        Task<SagaAnswer> AttemptAsync(KeyTransaction keys)
        {
            attempts.Add(new KeyAttempt());
            return CallAsync(work, keys, attempts[^1]);
        }
    }

    private async Task<SagaAnswer> CallAsync(UnitOfWork work, KeyTransaction keys, RunningTransaction attempt)
    {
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
            attempt.Close();
        }
    }

    private sealed class KeyAttempt : RunningTransaction;

    /// <summary>The scoped service from which the classes of an attempt get their transaction.</summary>
    internal sealed class Slot
    {
        public KeyTransaction? Keys { get; set; }
    }
}
