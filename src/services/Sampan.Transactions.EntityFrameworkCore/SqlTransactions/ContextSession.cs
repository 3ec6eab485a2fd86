using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace Sampan.SqlTransactions;

/// <summary>The transaction of one attempt in a context.</summary>
internal sealed class ContextSession(DbContext context, IDbContextTransaction transaction)
    : SqlSession(transaction.GetDbTransaction())
{
    private readonly IRelationalConnection _connection = context.GetService<IRelationalConnection>();

    /// <summary>The context.</summary>
    public DbContext Context => context;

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
        try
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
            await base.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            // If the code has disposed the context, the connection can still be open.
            await _connection.CloseAsync().ConfigureAwait(false);
        }
    }
}
