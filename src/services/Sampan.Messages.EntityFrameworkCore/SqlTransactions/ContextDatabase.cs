using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.SqlTransactions;

/// <summary>A database whose context is a scoped service.</summary>
internal sealed class ContextDatabase<TContext> : SqlDatabase
    where TContext : DbContext
{
    /// <inheritdoc/>
    public override (string Name, SqlDialect Dialect) Locate(IServiceProvider scope, SqlDialect? stated) =>
        Describe(scope.GetRequiredService<TContext>().Database.GetDbConnection(), stated);

    /// <inheritdoc/>
    public override string SchemaOf(IServiceProvider scope) =>
        scope.GetRequiredService<TContext>().Model.GetDefaultSchema() ?? string.Empty;

    /// <inheritdoc/>
    public override async Task<SqlSession> BeginAsync(
        IServiceProvider scope, IsolationLevel level, CancellationToken stop)
    {
        var context = scope.GetRequiredService<TContext>();

        // The connection stays open after the transaction, until the context ends with its scope.
        await context.Database.OpenConnectionAsync(stop).ConfigureAwait(false);
        var transaction = await context.Database.BeginTransactionAsync(level, stop).ConfigureAwait(false);
        return new ContextSession(context, transaction, typeof(TContext));
    }

    /// <summary>
    /// Uses the execution strategy of the context. While a strategy runs, EF Core suspends all others, so no retry
    /// repeats only a part of an attempt.
    /// </summary>
    public override RetryPolicy? FindRetryPolicy(IServiceProvider scope)
    {
        var strategy = scope.GetRequiredService<TContext>().Database.CreateExecutionStrategy();
        if (!strategy.RetriesOnFailure)
        {
            return null;
        }

        return (call, stop) => strategy.ExecuteAsync(_ => call(), stop);
    }

    /// <inheritdoc/>
    public override string? FindUnsaved(IServiceProvider scope)
    {
        try
        {
            return scope.GetRequiredService<TContext>().ChangeTracker.HasChanges() ? typeof(TContext).Name : null;
        }
        catch (InvalidOperationException)
        {
            // The context needs a tenant, for example, so the code cannot have used it either.
            return null;
        }
    }

    /// <inheritdoc/>
    public override Action<SqlSession>? WatchCaller(IServiceProvider caller)
    {
        try
        {
            var entities = new CallerEntities(caller.GetRequiredService<TContext>());
            return session => entities.RequireUnchanged(((ContextSession)session).Context);
        }
        catch (InvalidOperationException)
        {
            // The caller has disposed its context, for example, so the code cannot use it either.
            return null;
        }
    }

    /// <inheritdoc/>
    public override bool IsConflict(Exception failure, SqlDialect dialect) =>
        failure is DbUpdateConcurrencyException || base.IsConflict(failure, dialect);
}
