using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Sampan.Messaging;

namespace Sampan.Outbox;

// No public interceptor learns of Clear or AcceptAllChanges, so messages would be lost or doubled in a retry. Entities
// for the messages would change the application's model, and appear in its loops over ChangeTracker.Entries(). The
// package therefore accepts one major version of EF Core, and Check tests this class when the application starts.
#pragma warning disable EF1001

/// <summary>The change tracker of a context, which saves, accepts and clears messages like added entities.</summary>
internal sealed class OutboxTracker(StateManagerDependencies dependencies) : StateManager(dependencies), IDisposable
{
    private const string Savepoint = "sampan_outbox";

    private bool _isStoring;

    // A disposed context returns no services.
    private MessageOutbox? _outbox;

    /// <summary>The messages that are not accepted yet.</summary>
    public UnsavedMessages Messages { get; } = new(dependencies.CurrentContext.Context);

    /// <summary>Whether a save is running.</summary>
    public bool IsSaving => SavingChanges || _isStoring;

    private MessageOutbox Outbox => _outbox ??= Context.GetService<MessageOutbox>();

    /// <summary>Returns the tracker of a context; null if the context has no outbox.</summary>
    public static OutboxTracker? Of(DbContext context) => context.GetService<IStateManager>() as OutboxTracker;

    /// <summary>Makes the contexts with these options use this tracker.</summary>
    public static void AddTo(DbContextOptionsBuilder options) => options.ReplaceService<IStateManager, OutboxTracker>();

    /// <summary>The exception for a context without this tracker.</summary>
    public static InvalidOperationException Missing(DbContext context) => new(
        $"{context.GetType().Name} has no outbox. Call AddOutbox<{context.GetType().Name}>(), set its options with "
        + "AddDbContext, and get the context from dependency injection. No other library may replace IStateManager.");

    /// <summary>Throws unless EF Core counts, clears and accepts messages. It needs an unused context.</summary>
    public void Check()
    {
        var changes = Context.ChangeTracker;
        foreach (var end in (Action[])[changes.Clear, changes.AcceptAllChanges])
        {
            Messages.Add(new() { Topic = "check", Id = "check", Headers = new(StringComparer.Ordinal) });
            ChangedCount++;
            var isCounted = changes.HasChanges();
            end();
            if (!isCounted || Messages.Count > 0 || changes.HasChanges())
            {
                throw new NotSupportedException(
                    $"The outbox cannot follow the change tracker of EF Core {ProductInfo.GetVersion()}. It needs EF "
                    + "Core 10 with its own ChangeTracker.");
            }
        }
    }

    /// <summary>Adds a message to the changes.</summary>
    public void Add<T>(string topic, T value, string? key, MessageOptions options)
    {
        Messages.Add(Outbox.Writer.Write(topic, value, key, options));
        ChangedCount++;
    }

    /// <inheritdoc/>
    public override int SaveChanges(bool acceptAllChangesOnSuccess) => SaveAsync(
        (accepts, _) => Task.FromResult(base.SaveChanges(accepts)), acceptAllChangesOnSuccess, CancellationToken.None)
        .GetAwaiter().GetResult();

    /// <inheritdoc/>
    public override Task<int> SaveChangesAsync(
        bool acceptAllChangesOnSuccess, CancellationToken cancellationToken = default) =>
        SaveAsync(base.SaveChangesAsync, acceptAllChangesOnSuccess, cancellationToken);

    /// <inheritdoc/>
    public override void AcceptAllChanges()
    {
        ChangedCount -= Messages.Count;
        Messages.Clear();
        Messages.OnAccepted();
        base.AcceptAllChanges();
    }

    /// <inheritdoc/>
    public override void Clear(bool resetting)
    {
        if (resetting)
        {
            ReportUnsaved();
            Messages.RolledBack.Reset();
        }

        Messages.Clear();
        Messages.RolledBack.OnCleared();
        base.Clear(resetting);
    }

    /// <inheritdoc/>
    public void Dispose() => ReportUnsaved();

    private void ReportUnsaved()
    {
        if (_outbox is not null && Messages.Unstored is { WasInSave: false, Transaction: null } left)
        {
            Messaging.Log.NeverSaved(_outbox.Logger, left.Message.Topic);
        }
    }

    // The base class accepts the changes of a save without calling AcceptAllChanges.
    private bool NoteAccepted(bool accepts)
    {
        if (accepts)
        {
            Messages.OnAccepted();
        }

        return accepts;
    }

    private async Task<int> SaveAsync(
        Func<bool, CancellationToken, Task<int>> save, bool accepts, CancellationToken stop)
    {
        var onAccepted = Messages.IsInOwnTransaction ? Messages.RolledBack.OnSaving() : null;
        var count = await (Messages.Count == 0
            ? save(NoteAccepted(accepts), stop)
            : SaveWithMessagesAsync(end => save(false, end), accepts, stop)).ConfigureAwait(false);
        if (accepts)
        {
            onAccepted?.Invoke();
        }

        return count;
    }

    private async Task<int> SaveWithMessagesAsync(
        Func<CancellationToken, Task<int>> save, bool accepts, CancellationToken stop)
    {
        if (System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException("The outbox cannot use a TransactionScope. Use BeginTransaction.");
        }

        if (Messages.BeginSave(Outbox) is > 0 and var discarded)
        {
            ChangedCount -= discarded;
            Messaging.Log.Discarded(Outbox.Logger, discarded);
        }

        _isStoring = true;
        var saved = StoreAsync(save, stop);
        var failure = await Failures.OfAsync(saved).ConfigureAwait(false);
        _isStoring = false;
        if (failure is not null)
        {
            Messages.OnSaveFailed(failure);
        }

        var count = await saved.ConfigureAwait(false);
        Messages.OnStored();
        if (accepts)
        {
            AcceptAllChanges();
        }

        return count;
    }

    private async Task<int> StoreAsync(Func<CancellationToken, Task<int>> save, CancellationToken stop) =>
        await (Messages.Count == 0 ? save(stop)
            : Context.Database.CurrentTransaction is { } open ? SaveWithinAsync(open, save, stop)
            : Context.Database.CreateExecutionStrategy().ExecuteAsync(end => CommitAsync(save, end), stop))
            .ConfigureAwait(false);

    private async Task<int> CommitAsync(Func<CancellationToken, Task<int>> save, CancellationToken stop)
    {
        var transaction = await Context.Database.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using var ending = transaction.ConfigureAwait(false);
        var count = await save(stop).ConfigureAwait(false);
        await Outbox.StoreAsync(transaction.GetDbTransaction(), Messages.All, stop).ConfigureAwait(false);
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
            await Outbox.StoreAsync(transaction.GetDbTransaction(), Messages.All, stop).ConfigureAwait(false);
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
