using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Sampan.Messaging;

namespace Sampan.Outbox;

// No public interceptor learns of Clear or AcceptAllChanges, so messages would be lost or doubled in a retry. Entities
// for the messages would change the application's model.
#pragma warning disable EF1001

/// <summary>The change tracker of a context, which saves, accepts and clears messages like added entities.</summary>
internal sealed class OutboxTracker(StateManagerDependencies dependencies) : StateManager(dependencies)
{
    private const string Savepoint = "sampan_outbox";

    private readonly List<OutgoingMessage> _messages = [];

    private MessageOutbox Outbox => Context.GetService<MessageOutbox>();

    /// <summary>Returns the tracker of a context; null if the context has no outbox.</summary>
    public static OutboxTracker? Of(DbContext context) => context.GetService<IStateManager>() as OutboxTracker;

    /// <summary>Makes the contexts with these options use this tracker.</summary>
    public static void AddTo(DbContextOptionsBuilder options) => options.ReplaceService<IStateManager, OutboxTracker>();

    /// <summary>Adds a message to the changes.</summary>
    public void Add<T>(string topic, T value, string? key, MessageOptions options)
    {
        _messages.Add(Outbox.Writer.Write(topic, value, key, options));
        ChangedCount++;
    }

    /// <inheritdoc/>
    public override int SaveChanges(bool acceptAllChangesOnSuccess) => _messages.Count == 0
        ? base.SaveChanges(acceptAllChangesOnSuccess)
        : SaveAsync(_ => Task.FromResult(base.SaveChanges(false)), acceptAllChangesOnSuccess, CancellationToken.None)
            .GetAwaiter().GetResult();

    /// <inheritdoc/>
    public override Task<int> SaveChangesAsync(
        bool acceptAllChangesOnSuccess, CancellationToken cancellationToken = default) => _messages.Count == 0
        ? base.SaveChangesAsync(acceptAllChangesOnSuccess, cancellationToken)
        : SaveAsync(stop => base.SaveChangesAsync(false, stop), acceptAllChangesOnSuccess, cancellationToken);

    /// <inheritdoc/>
    public override void AcceptAllChanges()
    {
        ChangedCount -= _messages.Count;
        _messages.Clear();
        base.AcceptAllChanges();
    }

    /// <inheritdoc/>
    public override void Clear(bool resetting)
    {
        _messages.Clear();
        base.Clear(resetting);
    }

    private async Task<int> SaveAsync(Func<CancellationToken, Task<int>> save, bool accepts, CancellationToken stop)
    {
        if (System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException("The outbox cannot use a TransactionScope. Use BeginTransaction.");
        }

        var count = await (Context.Database.CurrentTransaction is { } open
            ? SaveWithinAsync(open, save, stop)
            : Context.Database.CreateExecutionStrategy().ExecuteAsync(end => CommitAsync(save, end), stop))
            .ConfigureAwait(false);
        if (accepts)
        {
            AcceptAllChanges();
        }

        return count;
    }

    private async Task<int> CommitAsync(Func<CancellationToken, Task<int>> save, CancellationToken stop)
    {
        var transaction = await Context.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using var ending = transaction.ConfigureAwait(false);
        var count = await save(stop).ConfigureAwait(false);
        await Outbox.StoreAsync(transaction.GetDbTransaction(), _messages, stop).ConfigureAwait(false);
        await transaction.CommitAsync(stop).ConfigureAwait(false);
        return count;
    }

    // The application can catch a failure and commit, so the changes must not remain without their messages.
    private async Task<int> SaveWithinAsync(
        IDbContextTransaction transaction, Func<CancellationToken, Task<int>> save, CancellationToken stop)
    {
        await transaction.CreateSavepointAsync(Savepoint, stop).ConfigureAwait(false);
        var isStored = false;
        try
        {
            var count = await save(stop).ConfigureAwait(false);
            await Outbox.StoreAsync(transaction.GetDbTransaction(), _messages, stop).ConfigureAwait(false);
            await transaction.ReleaseSavepointAsync(Savepoint, stop).ConfigureAwait(false);
            isStored = true;
            return count;
        }
        finally
        {
            // This fails if the database has rolled back the whole transaction.
            await (isStored ? Task.CompletedTask : transaction.RollbackToSavepointAsync(Savepoint, default))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
