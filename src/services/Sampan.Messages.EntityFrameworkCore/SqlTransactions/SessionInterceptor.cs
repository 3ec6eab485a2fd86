using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>
/// Keeps the context of transactional code inside its transaction. It refuses a commit by the code, and
/// notes a conflict that the code may catch. After a deadlock, MySQL would commit each further statement by itself.
/// </summary>
internal sealed class SessionInterceptor(CurrentTransaction current)
    : DbTransactionInterceptor, IDbCommandInterceptor, ISaveChangesInterceptor
{
    /// <inheritdoc/>
    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        RefuseCommit(eventData, result);

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default) => new(RefuseCommit(eventData, result));

    /// <inheritdoc/>
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (Find(eventData) is var (outbox, session))
        {
            if (outbox.Failure is { } failure)
            {
                ExceptionDispatchInfo.Throw(failure);
            }

            session.RequireCurrent();
        }
        else if (eventData.Context is { } context && IsOfCaller(context))
        {
            throw new InvalidOperationException(
                $"The code of RunAsync uses the {context.GetType().Name} of its caller, which is outside of the "
                + "transaction. Use the context that the code gets as its parameter.");
        }

        return result;
    }

    /// <inheritdoc/>
    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) =>
        NoteConflict(eventData, eventData.Exception);

    /// <inheritdoc/>
    public Task CommandFailedAsync(
        DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        NoteConflict(eventData, eventData.Exception);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void SaveChangesFailed(DbContextErrorEventData eventData) => NoteConflict(eventData, eventData.Exception);

    /// <inheritdoc/>
    public Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        NoteConflict(eventData, eventData.Exception);
        return Task.CompletedTask;
    }

    // Contexts of a factory or of another scope are separate on purpose, so they are allowed.
    private bool IsOfCaller(DbContext context)
    {
        if (current.Value is not PendingOutbox { IsOpen: true, Session: ContextSession session, Caller: { } caller }
            || session.Context.GetType() != context.GetType())
        {
            return false;
        }

        try
        {
            return ReferenceEquals(caller.GetService(session.Service), context);
        }
        catch (InvalidOperationException)
        {
            // The caller is a singleton, which has no scoped services.
            return false;
        }
    }

    private InterceptionResult RefuseCommit(TransactionEventData eventData, InterceptionResult result)
    {
        if (Find(eventData) is var (outbox, _))
        {
            var refusal = new InvalidOperationException(SqlSession.EndedByCode);
            outbox.Fail(refusal);
            throw refusal;
        }

        return result;
    }

    private void NoteConflict(DbContextEventData eventData, Exception failure)
    {
        if (Find(eventData) is var (outbox, _) && SqlDatabase.HasConflict(failure, outbox.Dialect))
        {
            outbox.Fail(failure);
        }
    }

    private (PendingOutbox Outbox, ContextSession Session)? Find(DbContextEventData eventData) =>
        current.Value is PendingOutbox { IsOpen: true, Session: ContextSession session } outbox
        && ReferenceEquals(session.Context, eventData.Context)
            ? (outbox, session)
            : null;
}
