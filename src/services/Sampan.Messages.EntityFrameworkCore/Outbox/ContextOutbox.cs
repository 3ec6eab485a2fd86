using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>Keeps the unsaved messages of contexts, and stores them in the transaction of <c>SaveChanges</c>.</summary>
/// <remarks>
/// If EF Core begins the transaction, the rows are inserted just before its commit, so a retry of the execution
/// strategy repeats that too. Otherwise they are inserted after the changes. Like entities, the messages remain after
/// a failure, until the change tracker is cleared or the context returns to its pool.
/// </remarks>
internal sealed class ContextOutbox(IServiceProvider services)
    : SaveChangesInterceptor, IDbTransactionInterceptor, IUnsavedChanges
{
    private readonly ConditionalWeakTable<DbContext, Unsaved> _unsaved = [];

    // The outbox needs the options of the context, which need this interceptor.
    private MessageOutbox Outbox => services.GetRequiredService<MessageOutbox>();

    /// <summary>Adds a message to the changes of a context.</summary>
    public void Add<T>(DbContext context, string topic, T value, string? key, MessageOptions options)
    {
        var message = Outbox.Writer.Write(topic, value, key, options);
        var unsaved = Of(context);
        unsaved.Messages.Add(message);
        unsaved.Witness ??= FindEntry(context);

        // EF Core would execute a single statement without a transaction.
        unsaved.Behavior ??= context.Database.AutoTransactionBehavior;
        context.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
    }

    /// <inheritdoc/>
    public bool Exist(DbContext context) => Of(context).Messages.Count > 0;

    /// <inheritdoc/>
    public void Discard(DbContext context) => Of(context).Clear(context);

    /// <summary>A later interceptor can still add messages, for example for domain events.</summary>
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (eventData.Context is { } context && Of(context) is var unsaved)
        {
            if (unsaved.Messages.Count > 0 && System.Transactions.Transaction.Current is not null)
            {
                throw new InvalidOperationException("The outbox cannot use a TransactionScope. Use BeginTransaction.");
            }

            (unsaved.IsInOwnTransaction, unsaved.Stored) = (context.Database.CurrentTransaction is null, 0);
            unsaved.Witness ??= unsaved.Messages.Count > 0 ? FindEntry(context) : null;
        }

        return result;
    }

    /// <inheritdoc/>
    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    /// <inheritdoc/>
    InterceptionResult IDbTransactionInterceptor.TransactionCommitting(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        Block(CommittingAsync(transaction, eventData.Context, result, CancellationToken.None));

    /// <inheritdoc/>
    ValueTask<InterceptionResult> IDbTransactionInterceptor.TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken) =>
        CommittingAsync(transaction, eventData.Context, result, cancellationToken);

    /// <inheritdoc/>
    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result) =>
        Block(SavedChangesAsync(eventData, result));

    /// <inheritdoc/>
    public override async ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken = default)
    {
        if (eventData.Context is not { } context)
        {
            return result;
        }

        var unsaved = Of(context);
        try
        {
            unsaved.Messages.RemoveRange(0, unsaved.Stored);
            if (unsaved.Messages.Count > 0 && context.Database.CurrentTransaction is { } open)
            {
                await Outbox.StoreAsync(open.GetDbTransaction(), unsaved.Messages, cancellationToken)
                    .ConfigureAwait(false);
            }
            else if (unsaved.Messages.Count > 0)
            {
                // There were no other changes.
                await context.Database.CreateExecutionStrategy()
                    .ExecuteAsync(stop => CommitAsync(context, stop), cancellationToken).ConfigureAwait(false);
            }

            unsaved.Clear(context);
            return result;
        }
        finally
        {
            unsaved.IsInOwnTransaction = false;
        }
    }

    /// <inheritdoc/>
    public override void SaveChangesCanceled(DbContextEventData eventData) => EndSaving(eventData.Context);

    /// <inheritdoc/>
    public override Task SaveChangesCanceledAsync(
        DbContextEventData eventData, CancellationToken cancellationToken = default)
    {
        EndSaving(eventData.Context);
        return Task.CompletedTask;
    }

    private static T Block<T>(ValueTask<T> call) => call.AsTask().GetAwaiter().GetResult();

    private static async Task CommitAsync(DbContext context, CancellationToken stop)
    {
        var transaction = await context.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using var ending = transaction.ConfigureAwait(false);
        await transaction.CommitAsync(stop).ConfigureAwait(false);
    }

    // Without the detection of changes, which would take long for each message of a large batch.
    private static EntityEntry? FindEntry(DbContext context)
    {
        var detects = context.ChangeTracker.AutoDetectChangesEnabled;
        context.ChangeTracker.AutoDetectChangesEnabled = false;
        var entry = context.ChangeTracker.Entries().FirstOrDefault();
        context.ChangeTracker.AutoDetectChangesEnabled = detects;
        return entry;
    }

#pragma warning disable EF1001 // An entity that was added again has a new entry, which no public member shows.
    private static bool IsTracked(DbContext context, EntityEntry entry) =>
        context.GetService<IStateManager>().TryGetEntry(entry.Entity, entry.Metadata) == entry.GetInfrastructure();
#pragma warning restore EF1001

    private async ValueTask<InterceptionResult> CommittingAsync(
        DbTransaction transaction, DbContext? context, InterceptionResult result, CancellationToken stop)
    {
        if (context is not null && Of(context) is { IsInOwnTransaction: true, Messages.Count: > 0 } unsaved)
        {
            await Outbox.StoreAsync(transaction, unsaved.Messages, stop).ConfigureAwait(false);
            unsaved.Stored = unsaved.Messages.Count;
        }

        return result;
    }

    private void EndSaving(DbContext? context)
    {
        if (context is not null && _unsaved.TryGetValue(context, out var unsaved))
        {
            unsaved.IsInOwnTransaction = false;
        }
    }

    private Unsaved Of(DbContext context)
    {
        if (!_unsaved.TryGetValue(context, out var unsaved) || unsaved.Lease != context.ContextId)
        {
            // Unlike the method of an interceptor, this event also reports a concurrency conflict. A pool removes it.
            context.SaveChangesFailed += (_, _) => EndSaving(context);
            _unsaved.AddOrUpdate(context, unsaved = new Unsaved(context.ContextId));
        }

        // ChangeTracker.Clear raises no event. It forgets the entries, but unlike a detachment, it leaves their states.
        unsaved.Witness = unsaved.Witness is { State: EntityState.Detached } ? FindEntry(context) : unsaved.Witness;
        if (unsaved.Witness is { } entry && !IsTracked(context, entry))
        {
            unsaved.Clear(context);
        }

        return unsaved;
    }

    private sealed record Unsaved(DbContextId Lease)
    {
        public List<OutgoingMessage> Messages { get; } = [];

        // An entry that shows whether the change tracker was cleared.
        public EntityEntry? Witness { get; set; }

        // The application's setting, which is replaced while there are messages.
        public AutoTransactionBehavior? Behavior { get; set; }

        // Whether SaveChanges is running, and the application has begun no transaction.
        public bool IsInOwnTransaction { get; set; }

        // How many of the messages that transaction has inserted.
        public int Stored { get; set; }

        public void Clear(DbContext context)
        {
            context.Database.AutoTransactionBehavior = Behavior ?? context.Database.AutoTransactionBehavior;
            (Behavior, Witness, Stored) = (null, null, 0);
            Messages.Clear();
        }
    }
}
