using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Transactional;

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

        // The session closes the connection. A context would close only one that it has created itself.
        await context.Database.OpenConnectionAsync(stop).ConfigureAwait(false);
        var beginning = context.Database.BeginTransactionAsync(level, stop);
        if (await Failures.OfAsync(beginning).ConfigureAwait(false) is not null)
        {
            await context.Database.CloseConnectionAsync().ConfigureAwait(false);
        }

        return new ContextSession(context, await beginning.ConfigureAwait(false));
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
    public override bool IsStale(Exception failure) => failure is DbUpdateConcurrencyException;
}
