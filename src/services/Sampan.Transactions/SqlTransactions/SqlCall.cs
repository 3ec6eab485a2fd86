using System.Data;
using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Outbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>The attempts of one call. Each attempt has its own scope and transaction. It is not thread-safe.</summary>
internal sealed class SqlCall(
    IServiceProvider services,
    SqlDatabase database,
    SqlDialect dialect,
    UnitOfWork work,
    IsolationLevel isolation,
    AttemptScope? firstScope)
{
    private readonly InboxSetup _setup = new(dialect);

    // The scope that has located the database, until the first attempt takes it. That saves a second context.
    private AttemptScope? _unusedScope = firstScope;

    // The gate that the current attempt has entered; null for a request without a call.
    private InboxGate? _gate;

    // How far the current attempt has come.
    private Stage _stage;

    private enum Stage
    {
        BeforeCode = 0,
        InCode = 1,
        Committing = 2,
        Committed = 3,
    }

    /// <summary>The database.</summary>
    public SqlDialect Dialect => dialect;

    /// <summary>What the code is called for.</summary>
    public AttemptPlan.Kind Kind => AttemptPlan.KindOf(work.Call);

    /// <summary>The refusal that the next attempt records instead of running the code.</summary>
    public WorkResult? Refusal { get; set; }

    /// <summary>Throws if the code has changed the services of its caller; null if nothing is checked.</summary>
    public Action<SqlSession>? CheckCaller { get; init; }

    /// <summary>Who asks for the call; null if it is unknown.</summary>
    public InboxCaller? Caller { get; init; }

    /// <summary>Where the derived groups of a message are recorded; null if it has none.</summary>
    public GroupRows? Groups { get; init; }

    /// <summary>Makes an attempt. Returns null if the inbox needs another one, for example for its new table.</summary>
    public async Task<AttemptResult?> TryAsync(CancellationToken stop)
    {
        _stage = Stage.BeforeCode;
        var attempt = new SqlAttempt(services, dialect, stop);
        var running = UseScopeAsync(attempt, stop);

        // The code can catch the exception of a send or a conflict, but the transaction remains incomplete.
        var thrown = await Failures.OfAsync(running).ConfigureAwait(false);
        if ((attempt.Failure ?? thrown) is not { } failure)
        {
            return await running.ConfigureAwait(false) is { } answer ? ResultOf(answer) : null;
        }

        if (failure is InboxChangedException { InnerException: not null } && _setup.TryNoteMissingTable())
        {
            return null;
        }

        return new AttemptResult(EndOf(failure), WorkResult.Refused(failure.Message), failure);
    }

    private AttemptResult ResultOf(WorkResult answer) =>
        new(_stage == Stage.InCode ? AttemptPlan.End.Refused : AttemptPlan.End.Committed, answer);

    private AttemptPlan.End EndOf(Exception failure)
    {
        if (_stage == Stage.Committed)
        {
            // A service has thrown while its scope was disposed. No retry may repeat the committed transaction.
            return AttemptPlan.End.InDoubt;
        }

        if (failure is OutboxChangedException or InboxChangedException { InnerException: null }
            || SqlDatabase.HasConflict(failure, dialect))
        {
            return AttemptPlan.End.Conflict;
        }

        if (database.IsStale(failure))
        {
            return AttemptPlan.End.Stale;
        }

        if (_stage == Stage.Committing)
        {
            var isRefused = failure is DbException error && dialect.RefusesCommit(error);
            return isRefused ? AttemptPlan.End.Failed : AttemptPlan.End.InDoubt;
        }

        return _stage == Stage.InCode && failure is IRefusal
            ? AttemptPlan.End.Refused
            : AttemptPlan.End.Failed;
    }

    private async Task<WorkResult?> UseScopeAsync(SqlAttempt attempt, CancellationToken stop)
    {
        var scope = _unusedScope ?? new AttemptScope(services, work.Caller);
        _unusedScope = null;
        await using var ending = scope.ConfigureAwait(false);
        var session = await database.BeginAsync(scope.Services, isolation, stop).ConfigureAwait(false);
        await using var rollingBack = session.ConfigureAwait(false);
        scope.Services.GetRequiredService<SessionSlot>().Transaction = session.Transaction;
        if (await EnterAsync(session, attempt, stop).ConfigureAwait(false) is { } outcome)
        {
            if (outcome.MustCommit)
            {
                await CommitAsync(session).ConfigureAwait(false);
            }

            return outcome.Answer;
        }

        _stage = Stage.InCode;
        CurrentTransaction.Enter(attempt);
        try
        {
            return await CallAsync(scope, session, attempt, stop).ConfigureAwait(false);
        }
        finally
        {
            CurrentTransaction.Enter(transaction: null);
            await attempt.CloseAsync().ConfigureAwait(false);
            await attempt.EndAsync(hasCommitted: _stage == Stage.Committed).ConfigureAwait(false);

            // The services of a scope that is disposed have outlived their transaction.
            CurrentTransaction.Enter(attempt);
        }
    }

    // Returns null if the code must run.
    private Task<InboxOutcome?> EnterAsync(SqlSession session, SqlAttempt attempt, CancellationToken stop) =>
        _setup.RunAsync(session.Transaction, async () =>
        {
            if (work.Call is { } call)
            {
                if (await MaybeRecordGroupAsync(session, call, stop).ConfigureAwait(false))
                {
                    // The row commits alone. Otherwise, all other messages would wait for the code of this one.
                    return new InboxOutcome(Answer: null, MustCommit: true);
                }

                if (work.Claim is { } claim)
                {
                    claim(await new InboxTable(dialect).ReadPlaceAsync(session.Transaction).ConfigureAwait(false));
                }

                var gate = _gate = new InboxGate(call, dialect, Caller);
                var outcome = Refusal is null
                    ? await gate.EnterAsync(session.Transaction).ConfigureAwait(false)
                    : await gate.RefuseAsync(session.Transaction, Refusal).ConfigureAwait(false);
                if (outcome is not null)
                {
                    return outcome;
                }
            }

            await attempt.OpenAsync(session).ConfigureAwait(false);
            return null;
        });

    private async Task<bool> MaybeRecordGroupAsync(SqlSession session, InboxCall call, CancellationToken stop)
    {
        foreach (var group in call.Groups)
        {
            if (Groups is { } rows
                && await rows.MaybeRecordAsync(session.Transaction, group, stop).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<WorkResult> CallAsync(
        AttemptScope scope, SqlSession session, SqlAttempt attempt, CancellationToken stop)
    {
        var answer = await work.RunAsync(scope, stop).ConfigureAwait(false);
        CheckCaller?.Invoke(session);
        if (!answer.IsDone)
        {
            return answer;
        }

        // The interceptors of a save can still send messages.
        await attempt.SettleAsync().ConfigureAwait(false);
        await session.SaveAsync(stop).ConfigureAwait(false);
        attempt.RunChecks();

        // What follows, such as an interceptor of the commit, must not wait for the outcome of this transaction.
        CurrentTransaction.Enter(transaction: null);
        await attempt.FinishAsync().ConfigureAwait(false);
        if (work.Call is { IsUndo: false } && _gate is { } gate)
        {
            answer = await gate.StoreResultAsync(session.Transaction, answer).ConfigureAwait(false);
        }

        stop.ThrowIfCancellationRequested();
        await CommitAsync(session).ConfigureAwait(false);
        return answer;
    }

    private async Task CommitAsync(SqlSession session)
    {
        _stage = Stage.Committing;
        await session.CommitAsync().ConfigureAwait(false);
        _stage = Stage.Committed;
    }
}
