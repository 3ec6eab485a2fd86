using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Sampan.Outbox;

/// <summary>Tells the unsaved messages of a context what the application does with its transactions.</summary>
internal sealed class TransactionEvents : DbTransactionInterceptor
{
    /// <inheritdoc/>
    public override DbTransaction TransactionStarted(
        DbConnection connection, TransactionEndEventData eventData, DbTransaction result)
    {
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
    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        if (MessagesOf(eventData)?.OnCommitted(eventData.TransactionId) is { } left && eventData.Context is { } context)
        {
            Messaging.Log.NotSaved(context.GetService<MessageOutbox>().Logger, left.Topic);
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
    public override void TransactionRolledBack(DbTransaction transaction, TransactionEndEventData eventData) =>
        MessagesOf(eventData)?.OnTransactionsEnded(next: null);

    /// <inheritdoc/>
    public override Task TransactionRolledBackAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionRolledBack(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override void CreatedSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        MessagesOf(eventData)?.OnSavepointCreated();

    /// <inheritdoc/>
    public override Task CreatedSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        CreatedSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        MessagesOf(eventData)?.OnRolledBackToSavepoint();

    /// <inheritdoc/>
    public override Task RolledBackToSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default)
    {
        RolledBackToSavepoint(transaction, eventData);
        return Task.CompletedTask;
    }

    // A save has transactions and savepoints of its own.
    private static UnsavedMessages? MessagesOf(TransactionEventData data) =>
        data.Context is { } context && OutboxTracker.Of(context) is { IsSaving: false } own ? own.Messages : null;
}
