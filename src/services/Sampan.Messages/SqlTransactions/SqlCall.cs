using System.Data;
using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Messaging;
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
    private readonly CurrentTransaction _current = services.GetRequiredService<CurrentTransaction>();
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
    public SagaAnswer? Refusal { get; set; }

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
        using var outbox = new PendingOutbox(services, dialect, stop) { Caller = work.Caller };
        var attempt = UseScopeAsync(outbox, stop);
        var failure = await Failures.OfAsync(attempt).ConfigureAwait(false);

        // The code can catch the exception of a send or a conflict, but the transaction remains incomplete.
        failure = outbox.Failure ?? failure;
        if (failure is null)
        {
            return await attempt.ConfigureAwait(false) is { } answer ? ResultOf(answer) : null;
        }

        var end = EndOf(failure);
        var isRefused = end == AttemptPlan.End.Refused;
        return new(end, isRefused ? SagaAnswer.Refused(failure.Message) : SagaAnswer.Wrong(failure.Message), failure);
    }

    private AttemptResult ResultOf(SagaAnswer answer) =>
        new(_stage == Stage.InCode ? AttemptPlan.End.Refused : AttemptPlan.End.Committed, answer);

    private AttemptPlan.End EndOf(Exception failure)
    {
        if (_stage == Stage.Committed)
        {
            // A service has thrown while its scope was disposed. No retry may repeat the committed transaction.
            return AttemptPlan.End.InDoubt;
        }

        if (failure is OutboxCreatedException || database.IsConflict(failure, dialect))
        {
            return AttemptPlan.End.Conflict;
        }

        if (_stage == Stage.Committing)
        {
            // These classes of SQL states mean that a deferred constraint or a trigger has refused the commit.
            var isRefused = (failure as DbException)?.SqlState is ['2', '3', ..] or ['P', '0', ..];
            return isRefused ? AttemptPlan.End.Failed : AttemptPlan.End.InDoubt;
        }

        return _stage == Stage.InCode && failure is SagaRefusedException
            ? AttemptPlan.End.Refused
            : AttemptPlan.End.Failed;
    }

    private async Task<SagaAnswer?> UseScopeAsync(PendingOutbox outbox, CancellationToken stop)
    {
        var scope = _unusedScope ?? new AttemptScope(services, work.Caller);
        _unusedScope = null;
        await using var ending = scope.ConfigureAwait(false);
        var session = await database.BeginAsync(scope.Services, isolation, stop).ConfigureAwait(false);
        await using var rollingBack = session.ConfigureAwait(false);
        scope.Services.GetRequiredService<SessionSlot>().Transaction = session.Transaction;
        if (await EnterAsync(session, outbox, stop).ConfigureAwait(false) is { } outcome)
        {
            if (outcome.MustCommit)
            {
                await CommitAsync(session).ConfigureAwait(false);
            }

            return outcome.Answer;
        }

        _stage = Stage.InCode;
        _current.Enter(outbox);
        try
        {
            return await CallAsync(scope, session, outbox, stop).ConfigureAwait(false);
        }
        finally
        {
            await outbox.CloseAsync().ConfigureAwait(false);
            outbox.End(hasCommitted: _stage == Stage.Committed);
        }
    }

    // Returns null if the code must run.
    private Task<InboxOutcome?> EnterAsync(SqlSession session, PendingOutbox outbox, CancellationToken stop) =>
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

                var gate = _gate = new InboxGate(call, dialect, hasResult: !call.IsMessage, Caller);
                var outcome = Refusal is null
                    ? await gate.EnterAsync(session.Transaction).ConfigureAwait(false)
                    : await gate.RefuseAsync(session.Transaction, Refusal).ConfigureAwait(false);
                if (outcome is not null)
                {
                    return outcome;
                }
            }

            await outbox.OpenAsync(session).ConfigureAwait(false);
            return null;
        });

    private async Task<bool> MaybeRecordGroupAsync(SqlSession session, SagaCall call, CancellationToken stop)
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

    private async Task<SagaAnswer> CallAsync(
        AttemptScope scope, SqlSession session, PendingOutbox outbox, CancellationToken stop)
    {
        var answer = await work.RunAsync(scope, stop).ConfigureAwait(false)
            ?? throw new InvalidOperationException("The step has returned null instead of a SagaAnswer.");
        CheckCaller?.Invoke(session);
        if (!answer.IsDone)
        {
            return answer;
        }

        // The interceptors of a save can still send messages.
        await outbox.SettleAsync().ConfigureAwait(false);
        await session.SaveAsync(stop).ConfigureAwait(false);
        RequireNoOtherChanges(scope);
        var messages = await outbox.FinishAsync().ConfigureAwait(false);
        if (work.Call is { IsUndo: false } && _gate is { } gate)
        {
            answer = await gate.StoreResultAsync(session.Transaction, answer).ConfigureAwait(false);
        }

        var committed = await outbox.StoreAsync(messages).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        await CommitAsync(session).ConfigureAwait(false);
        committed();
        return answer;
    }

    private void RequireNoOtherChanges(AttemptScope scope)
    {
        foreach (var other in services.GetServices<SqlDatabase>())
        {
            if (other != database && other.FindUnsaved(scope.Services) is { } context)
            {
                throw new InvalidOperationException(
                    $"The code has changed {context}, but its transaction belongs to another database, so nothing "
                    + "would "
                    + $"save these changes. Send a message to a handler with [Transactional<{context}>] instead.");
            }
        }
    }

    // An interceptor that runs after the commit is outside of the transaction, and must not wait for its outcome.
    private async Task CommitAsync(SqlSession session)
    {
        _current.Enter(transaction: null);
        _stage = Stage.Committing;
        await session.CommitAsync().ConfigureAwait(false);
        _stage = Stage.Committed;
    }
}
