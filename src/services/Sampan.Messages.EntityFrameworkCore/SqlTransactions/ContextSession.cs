using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Sampan.SqlTransactions;

/// <summary>The transaction of one attempt in a context.</summary>
internal sealed class ContextSession(DbContext context, IDbContextTransaction transaction, Type service)
    : SqlSession(transaction.GetDbTransaction())
{
    /// <summary>The context.</summary>
    public DbContext Context => context;

    /// <summary>The type under which the context is registered.</summary>
    public Type Service => service;

    /// <summary>
    /// Throws if the code has ended the transaction, so that further statements would commit at once.
    /// </summary>
    public void RequireCurrent()
    {
        if (context.Database.CurrentTransaction != transaction)
        {
            throw new InvalidOperationException(EndedByCode);
        }
    }

    /// <inheritdoc/>
    public override async Task SaveAsync(CancellationToken stop)
    {
        RequireCurrent();

        // A failure of this save rolls back the whole transaction, so a savepoint would only cost two statements.
        var hadSavepoints = context.Database.AutoSavepointsEnabled;
        context.Database.AutoSavepointsEnabled = false;
        try
        {
            await context.SaveChangesAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            context.Database.AutoSavepointsEnabled = hadSavepoints;
        }
    }

    /// <inheritdoc/>
    public override Task CommitAsync() => transaction.CommitAsync(CancellationToken.None);

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await transaction.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }
}
