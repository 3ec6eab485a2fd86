using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Sampan.Inbox;

namespace Sampan;

/// <summary>Executes calls of sagas with Entity Framework Core.</summary>
public static class SagaCallExtensions
{
    // Eight callers of one account had a conflict in a third of their attempts. As an error of the call, three in a row
    // would raise an alarm.
    private const int ConflictsMax = 10;

    // Contexts are short-lived, so only the process can remember the conflicts of a database.
    private static readonly AttemptQueues _queues = new(AttemptQueues.Patience);

    /// <summary>
    /// Runs a step and saves its changes, unless an earlier call has done so or the step has been undone. If the work
    /// throws a <see cref="SagaRefusedException"/>, the step is refused for good. Other exceptions roll everything
    /// back, and the saga calls again. After a conflict with another transaction, this method throws, and the whole
    /// step or handler is called again in a new scope. For other callers, and after a connection failure, the work runs
    /// again, in a new transaction and with a context that tracks nothing.
    /// </summary>
    public static Task<SagaAnswer> RunOnceAsync(this SagaCall call, DbContext context, Func<Task> work) =>
        ExecuteAsync(call, isUndo: false, context, work, result: null);

    /// <summary>
    /// Like <see cref="RunOnceAsync"/>, for a step with a result. The result is serialized after the changes are saved,
    /// so a returned entity has its generated key. A repeated call gets the result of the first one.
    /// </summary>
    public static Task<SagaAnswer> RunOnceWithResultAsync<TResult>(
        this SagaCall call, DbContext context, Func<Task<TResult>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        var answer = SagaAnswer.Done;
        return ExecuteAsync(
            call,
            isUndo: false,
            context,
            async () => answer = WorkResult.AnswerOf(call, await work().ConfigureAwait(false)),
            () => answer);
    }

    /// <summary>
    /// Undoes a step and saves the changes, if the step has run and has not been undone. Otherwise a late call of the
    /// step will not run.
    /// </summary>
    public static Task<SagaAnswer> UndoOnceAsync(this SagaCall call, DbContext context, Func<Task> work) =>
        ExecuteAsync(call, isUndo: true, context, work, result: null);

    private static async Task<SagaAnswer> ExecuteAsync(
        SagaCall call, bool isUndo, DbContext context, Func<Task> work, Func<SagaAnswer>? result)
    {
        ArgumentNullException.ThrowIfNull(call);
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(work);
        if (call.Begin(isUndo) is { } mistake)
        {
            return call.Report(SagaAnswer.Wrong(mistake));
        }

        InboxCall.RequireNoTransaction(context.Database.CurrentTransaction is not null);
        RequireNoEntities(context);
        var strategy = context.Database.CreateExecutionStrategy();
        return await strategy.ExecuteAsync(() => RepeatAsync(call, context, WorkAsync, result)).ConfigureAwait(false);

        Task WorkAsync() => WorkResult.AwaitAsync(call, work());
    }

    // Earlier entities can be outdated, and their changes would be lost when the work is repeated.
    private static void RequireNoEntities(DbContext context)
    {
        if (context.ChangeTracker.Entries().FirstOrDefault() is { } entry)
        {
            throw new InvalidOperationException(
                $"The context already tracks {entry.Metadata.DisplayName()}. Load and change entities in the work of "
                + "the call, because the call can be retried. For earlier queries, use AsNoTracking() or another "
                + "context.");
        }

        if (context.ChangeTracker.HasChanges())
        {
            throw new InvalidOperationException("The context has unsaved messages. Send them in the work of the call.");
        }
    }

    private static async Task<SagaAnswer> RepeatAsync(
        SagaCall call, DbContext context, Func<Task> work, Func<SagaAnswer>? result)
    {
        var dialect = call.Dialect ?? InboxDialect.Of(context.Database.GetDbConnection());
        var attempts = new InboxCall(call, dialect, result);
        var database = context.Database.GetConnectionString() ?? string.Empty;
        var conflicts = 0;
        using var ticket = await _queues.EnterAsync(database, hasOneWriter: false, CancellationToken.None)
            .ConfigureAwait(false);
        while (true)
        {
            try
            {
                if (await TryAsync(attempts, dialect, context, work).ConfigureAwait(false) is { } answer)
                {
                    return attempts.Report(answer);
                }
            }
            catch (Exception failure) when (IsConflict(failure, dialect) && ++conflicts < ConflictsMax)
            {
                if (attempts.HasWorked && call.Uses is { } uses
                    && await uses.TryRepeatAsync(failure).ConfigureAwait(false))
                {
                    ticket.GiveUp();
                    uses.RequireNoConflict();
                }

                // Another request has changed the same row. The work reads it again.
                await ticket.RetryAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    // EF Core wraps the exceptions of the database: a serialization failure, or a deadlock.
    private static bool IsConflict(Exception failure, InboxDialect dialect) =>
        failure is DbUpdateConcurrencyException
        || (failure.GetBaseException() is DbException cause && dialect.IsConflict(cause));

    private static async Task<SagaAnswer?> TryAsync(
        InboxCall attempts, InboxDialect dialect, DbContext context, Func<Task> work)
    {
        var isSaved = false;
        try
        {
            // At READ COMMITTED, two sagas could read the same balance, and the change of one would be lost.
            var transaction = await context.Database.BeginTransactionAsync(dialect.ContextIsolation)
                .ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                var outcome = await attempts.TryAsync(transaction.GetDbTransaction(), SaveAsync).ConfigureAwait(false);
                if (outcome.Answer is not { IsDone: true })
                {
                    // A refusal is committed without the messages of its work, which the outbox must not report.
                    context.ChangeTracker.Clear();
                }

                if (outcome.MustCommit)
                {
                    await transaction.CommitAsync().ConfigureAwait(false);
                    isSaved = outcome.Answer is { IsDone: true };
                }

                return outcome.Answer;
            }
        }
        finally
        {
            // Otherwise the next attempt, or a later SaveChanges of the request, would save what was rolled back.
            if (!isSaved)
            {
                context.ChangeTracker.Clear();
            }
        }

        async Task SaveAsync()
        {
            await work().ConfigureAwait(false);
            await context.SaveChangesAsync().ConfigureAwait(false);
        }
    }
}
