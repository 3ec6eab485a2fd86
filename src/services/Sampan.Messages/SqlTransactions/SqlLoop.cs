using System.Collections.Concurrent;
using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>Runs transactional code in a SQL database, and retries it after conflicts. Any thread.</summary>
internal sealed class SqlLoop(IServiceProvider services, SqlDatabase database, SampanTransactionOptions options)
    : ITransactionLoop
{
    private readonly CurrentTransaction _current = services.GetRequiredService<CurrentTransaction>();
    private readonly ILogger _logger = SampanMessageExtensions.LoggerOf(services);
    private readonly AttemptQueues _queues = new(AttemptQueues.Patience);
    private readonly InboxNames _names = new(services);
    private readonly ConcurrentDictionary<(string Database, string Schema), GroupRows> _groups = [];

    /// <inheritdoc/>
    public IsolationLevel Resolve(IsolationLevel stated) =>
        stated == IsolationLevel.Unspecified ? options.Isolation : SampanTransactionOptions.CheckIsolation(stated);

    /// <inheritdoc/>
    public async Task<SagaAnswer> RunAsync(UnitOfWork work, CancellationToken stop)
    {
        var isolation = Resolve(work.Isolation);
        await _current.RequireNoneAsync(AttemptPlan.Nested).ConfigureAwait(false);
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
            return await policy(() => RepeatAsync(CreateCall(firstScope: null), name, work.Name, stop), stop)
                .ConfigureAwait(false);
        }

        return await RepeatAsync(CreateCall(scope), name, work.Name, stop).ConfigureAwait(false);

        SqlCall CreateCall(AttemptScope? firstScope) => new(services, database, dialect, work, isolation, firstScope)
        {
            CheckCaller = checkCaller,
            Caller = _names.CallerOf(work),
            Groups = work.Call?.Groups is [_, ..] ? GroupsOf(name, schema, dialect) : null,
        };
    }

    /// <inheritdoc/>
    public async Task RecordAsync(DerivedGroup group, CancellationToken stop)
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

    private GroupRows GroupsOf(string name, string schema, SqlDialect dialect) =>
        _groups.GetOrAdd((name, schema), static (place, dialect) => new GroupRows(dialect, place.Schema), dialect);

    // Only a call that the application passes has a claim. A singleton has no scoped services that its code could use.
    private Action<SqlSession>? WatchCaller(UnitOfWork work) =>
        work is { Claim: not null, Caller: { } caller } && caller != services ? database.WatchCaller(caller) : null;

    private async Task<SagaAnswer> RepeatAsync(SqlCall call, string name, string code, CancellationToken stop)
    {
        var line = call.Dialect.HasOneWriter ? name : $"{name} {code}";
        using var ticket = await _queues.EnterAsync(line, call.Dialect.HasOneWriter, stop).ConfigureAwait(false);
        var conflicts = 0;
        while (true)
        {
            if (await call.TryAsync(stop).ConfigureAwait(false) is not { } attempt)
            {
                continue;
            }

            switch (AttemptPlan.After(call.Kind, attempt.End, isLast: conflicts + 1 >= AttemptPlan.AttemptsMax))
            {
                case AttemptPlan.Next.Answer:
                    return attempt.Answer;
                case AttemptPlan.Next.StoreRefusal:
                    call.Refusal = attempt.Answer;
                    break;
                case AttemptPlan.Next.Retry:
                    conflicts++;
                    Log.Conflict(_logger, conflicts, name);
                    await ticket.RetryAsync(stop).ConfigureAwait(false);
                    break;
                case AttemptPlan.Next.ThrowInDoubt:
                    throw new System.Transactions.TransactionInDoubtException(
                        "The database did not answer the commit, so the transaction may have taken effect. Read the "
                        + "data before you retry.",
                        attempt.Failure);
                default:
                    throw attempt.Rethrow();
            }
        }
    }
}
