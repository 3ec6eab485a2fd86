using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Base;

namespace Sampan.Outbox;

/// <summary>Tells unsaved messages what the contexts of an application do with their transactions.</summary>
internal sealed class TransactionEvents(IServiceProvider services)
    : DbTransactionInterceptor, IDbCommandInterceptor, IDbConnectionInterceptor
{
    // The key is the connection, because Npgsql reuses the object of a transaction for unrelated requests.
    private readonly ConditionalWeakTable<DbConnection, OpenTransaction> _open = [];

    private MessageOutbox Outbox => services.GetRequiredService<MessageOutbox>();

    /// <summary>Returns the current transaction of a context.</summary>
    public OpenTransaction TransactionOf(DbContext context) =>
        _open.GetValue(context.Database.GetDbConnection(), _ => new());

    /// <inheritdoc/>
    public override DbTransaction TransactionStarted(
        DbConnection connection, TransactionEndEventData eventData, DbTransaction result)
    {
        _open.Remove(connection);
        MessagesOf(eventData)?.OnTransactionsEnded(next: eventData.TransactionId);
        return result;
    }

    /// <inheritdoc/>
    public override ValueTask<DbTransaction> TransactionStartedAsync(
        DbConnection connection,
        TransactionEndEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default) => new(TransactionStarted(connection, eventData, result));

    /// <inheritdoc/>
    public override DbTransaction TransactionUsed(
        DbConnection connection, TransactionEventData eventData, DbTransaction result)
    {
        // A failure of that transaction may never be seen.
        MessagesOf(eventData)?.OnInterrupted();
        return result;
    }

    /// <inheritdoc/>
    public override ValueTask<DbTransaction> TransactionUsedAsync(
        DbConnection connection,
        TransactionEventData eventData,
        DbTransaction result,
        CancellationToken cancellationToken = default) => new(TransactionUsed(connection, eventData, result));

    /// <inheritdoc/>
    public override InterceptionResult TransactionCommitting(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result)
    {
        if (MessagesOf(eventData) is { Unstored: null } own && own.RolledBack.FindMissing() is { } missing)
        {
            var mistake = $"An earlier attempt, which may not have committed, has saved {missing}, but its retry has "
                + "not. Begin the retried code with ChangeTracker.Clear(), and create all entities and messages in it.";
            var isRefused = Outbox.Defaults.Has(DefaultCase.IncompleteOutboxRetry);
            Messaging.Log.Incomplete(Outbox.Logger, isRefused ? throw new InvalidOperationException(mistake) : mistake);
        }

        var left = MessagesOf(eventData)?.Unstored ?? OpenOf(eventData)?.Messages.FirstOrDefault(one => one.NeedsSave);
        if (left is null || !Outbox.Defaults.Has(DefaultCase.UnsavedOutboxMessage))
        {
            return result;
        }

        throw new InvalidOperationException(
            $"A message for {left.Message.Topic} is not saved, so the transaction was not committed. Call SaveChanges "
            + "between Send and the commit, or discard the message with ChangeTracker.Clear().");
    }

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default) => new(TransactionCommitting(transaction, eventData, result));

    /// <inheritdoc/>
    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        MessagesOf(eventData)?.OnCommitted(eventData.TransactionId);
        if (OpenOf(eventData)?.OnCommitted() is { } left)
        {
            Messaging.Log.NotSaved(Outbox.Logger, left.Message.Topic);
        }
    }

    /// <inheritdoc/>
    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override void TransactionRolledBack(DbTransaction transaction, TransactionEndEventData eventData)
    {
        OpenOf(eventData)?.OnRolledBack(isToSavepoint: false);
        MessagesOf(eventData)?.OnTransactionsEnded(next: null);
    }

    /// <inheritdoc/>
    public override Task TransactionRolledBackAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionRolledBack(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override void CreatedSavepoint(DbTransaction transaction, TransactionEventData eventData)
    {
        OpenOf(eventData)?.Savepoints += 1;
        MessagesOf(eventData)?.OnSavepointCreated();
    }

    /// <inheritdoc/>
    public override Task CreatedSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        CreatedSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData)
    {
        OpenOf(eventData)?.OnRolledBack(isToSavepoint: true);
        MessagesOf(eventData)?.OnRolledBackToSavepoint();
    }

    /// <inheritdoc/>
    public override Task RolledBackToSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        RolledBackToSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) =>
        MessagesOf(eventData)?.OnInterrupted();

    /// <inheritdoc/>
    public Task CommandFailedAsync(
        DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        CommandFailed(command, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void ConnectionFailed(DbConnection connection, ConnectionErrorEventData eventData) =>
        MessagesOf(eventData)?.OnInterrupted();

    /// <inheritdoc/>
    public Task ConnectionFailedAsync(
        DbConnection connection, ConnectionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        ConnectionFailed(connection, eventData);
        return Task.CompletedTask;
    }

    // A save has transactions and savepoints of its own.
    private static UnsavedMessages? MessagesOf(DbContextEventData data) =>
        data.Context is { } context && OutboxTracker.Of(context) is { IsSaving: false } own ? own.Messages : null;

    private OpenTransaction? OpenOf(DbContextEventData data) =>
        data.Context is { } context && OutboxTracker.Of(context) is not { IsSaving: true }
            ? TransactionOf(context)
            : null;
}
