using System.Collections.Concurrent;
using System.Data;
using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>Runs transactional code in a SQL database, and retries it after conflicts. Any thread.</summary>
internal sealed class SqlLoop(IServiceProvider services, SqlDatabase database, SampanTransactionOptions options)
    : ITransactionLoop
{
    private readonly ILogger _logger = TransactionServices.LoggerOf(services);
    private readonly TimeProvider _time = TransactionServices.TimeOf(services);
    private readonly AttemptQueues _queues = new(AttemptQueues.Patience);
    private readonly InboxNames _names = new(services);
    private readonly ConcurrentDictionary<(string Database, string Schema), GroupRows> _groups = [];

    /// <inheritdoc/>
    public IsolationLevel Resolve(IsolationLevel stated) =>
        stated == IsolationLevel.Unspecified ? options.Isolation : SampanTransactionOptions.CheckIsolation(stated);

    /// <inheritdoc/>
    public async Task<WorkResult> RunAsync(UnitOfWork work, CancellationToken stop)
    {
        var isolation = Resolve(work.Isolation);
        await CurrentTransaction.RequireNoneAsync(AttemptPlan.Nested).ConfigureAwait(false);
        if (System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException(
                "A TransactionScope is open, but Sampan commits a transaction of its own. Remove that scope.");
        }

        // All attempts share the check, because a failed one leaves its changes in the services of the caller.
        var checkCaller = WatchCaller(work);
        var scope = new AttemptScope(services, work.Caller);
        await using var ending = scope.ConfigureAwait(false);
        var (name, dialect) = database.Locate(scope.Services, options.Dialect);
        var schema = database.SchemaOf(scope.Services);
        if (database.FindRetryPolicy(scope.Services) is { } policy)
        {
            // The policy belongs to the scope and outlasts the attempts, so no attempt may use and dispose that scope.
            return await policy(() => RepeatAsync(CreateCall(firstScope: null), name, work, stop), stop)
                .ConfigureAwait(false);
        }

        return await RepeatAsync(CreateCall(scope), name, work, stop).ConfigureAwait(false);

        SqlCall CreateCall(AttemptScope? firstScope) => new(services, database, dialect, work, isolation, firstScope)
        {
            CheckCaller = checkCaller,
            Caller = _names.CallerOf(work),
            Groups = work.Call?.Groups is [_, ..] ? GroupsOf(name, schema, dialect) : null,
        };
    }

    /// <inheritdoc/>
    public async Task RecordAsync(HandlerGroupName group, CancellationToken stop)
    {
        var scope = new AttemptScope(services);
        await using var ending = scope.ConfigureAwait(false);
        var (name, dialect) = database.Locate(scope.Services, options.Dialect);
        var rows = GroupsOf(name, database.SchemaOf(scope.Services), dialect);
        var session = await database.BeginAsync(scope.Services, options.Isolation, stop).ConfigureAwait(false);
        await using var rollingBack = session.ConfigureAwait(false);
        if (await rows.MaybeRecordAsync(session.Transaction, group, stop).ConfigureAwait(false))
        {
            await session.CommitAsync().ConfigureAwait(false);
        }
    }

    private static System.Transactions.TransactionInDoubtException InDoubt(bool hasKey, Exception? failure)
    {
        var advice = hasKey
            ? "Retry it with the same idempotency key."
            : "Read the data before you retry, or give the request an idempotency key.";
        return new(
            $"The database did not answer the commit, so the transaction may have taken effect. {advice}", failure);
    }

    private GroupRows GroupsOf(string name, string schema, SqlDialect dialect) =>
        _groups.GetOrAdd((name, schema), static (place, dialect) => new GroupRows(dialect, place.Schema), dialect);

    // Only a call that the application passes has a claim. A singleton has no scoped services that its code could use.
    private Action<SqlSession>? WatchCaller(UnitOfWork work) =>
        work is { Claim: not null, Caller: { } caller } && caller != services ? database.WatchCaller(caller) : null;

    private async Task<WorkResult> RepeatAsync(SqlCall call, string name, UnitOfWork work, CancellationToken stop)
    {
        var line = call.Dialect.HasOneWriter ? name : $"{name} {work.Name}";
        using var ticket = await _queues.EnterAsync(line, call.Dialect.HasOneWriter, stop).ConfigureAwait(false);
        using var errors = HeldErrors.Begin();
        var retries = 0;
        long? firstEnd = null;
        while (true)
        {
            if (await call.TryAsync(stop).ConfigureAwait(false) is not { } attempt)
            {
                continue;
            }

            firstEnd ??= _time.GetTimestamp();
            var next = AttemptPlan.After(call.Kind, attempt.End, retries, _time.GetElapsedTime(firstEnd.Value));
            errors.Release(isRetried: next is AttemptPlan.Next.Retry or AttemptPlan.Next.PauseAndRetry);
            switch (next)
            {
                case AttemptPlan.Next.Answer:
                    return attempt.Answer;
                case AttemptPlan.Next.StoreRefusal:
                    call.Refusal = attempt.Answer;
                    break;
                case AttemptPlan.Next.Retry or AttemptPlan.Next.PauseAndRetry:
                    retries++;
                    Log.Conflict(_logger, retries, name);
                    var pause = next == AttemptPlan.Next.Retry ? Task.CompletedTask : PauseAsync(retries, stop);
                    await ticket.RetryAsync(pause, stop).ConfigureAwait(false);
                    break;
                case AttemptPlan.Next.ThrowInDoubt:
                    throw InDoubt(hasKey: work.Call is not null, attempt.Failure);
                default:
                    ExceptionDispatchInfo.Throw(attempt.Failure ?? new RollbackException($"{attempt.Answer.Refusal}"));
                    break;
            }
        }
    }

    private Task PauseAsync(int conflicts, CancellationToken stop)
    {
        var longest = (int)AttemptPlan.LongestPause(conflicts).TotalMilliseconds;
        return Task.Delay(TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(longest + 1)), _time, stop);
    }
}
