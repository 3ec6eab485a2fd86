using System.Data;
using System.Data.Common;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>How the scopes of an application reach a SQL database. Any thread.</summary>
internal abstract class SqlDatabase
{
    /// <summary>Runs a call, and retries it after transient failures.</summary>
    public delegate Task<WorkResult> RetryPolicy(Func<Task<WorkResult>> call, CancellationToken stop);

    /// <summary>
    /// Returns the name of the database that a scope uses, without opening a connection. Only calls with the same name
    /// can conflict.
    /// </summary>
    /// <param name="scope">The scope.</param>
    /// <param name="stated">The dialect that the application has set, if any.</param>
    public abstract (string Name, SqlDialect Dialect) Locate(IServiceProvider scope, SqlDialect? stated);

    /// <summary>Returns the schema of the application's tables; empty if it states none.</summary>
    public virtual string SchemaOf(IServiceProvider scope) => string.Empty;

    /// <summary>Begins a transaction, which the services of the scope then use.</summary>
    public abstract Task<SqlSession> BeginAsync(IServiceProvider scope, IsolationLevel level, CancellationToken stop);

    /// <summary>Returns how the application retries transient failures; null if it does not.</summary>
    public virtual RetryPolicy? FindRetryPolicy(IServiceProvider scope) => null;

    /// <summary>
    /// Notes the state of this database's service in the scope of a caller. Returns a check that throws if that service
    /// has further changes, which the transaction would not save; null if there is nothing to check.
    /// </summary>
    public virtual Action<SqlSession>? WatchCaller(IServiceProvider caller) => null;

    /// <summary>Whether an exception means that the code has saved an outdated version of a row.</summary>
    public virtual bool IsStale(Exception failure) => false;

    /// <summary>Whether the database has reported a conflict. EF Core and applications wrap its exception.</summary>
    public static bool HasConflict(Exception failure, SqlDialect dialect)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is DbException error && dialect.IsConflict(error))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Implements <see cref="Locate"/> for a closed connection.</summary>
    protected static (string Name, SqlDialect Dialect) Describe(DbConnection connection, SqlDialect? stated) =>
        ($"{connection.DataSource}/{connection.Database}", stated ?? Outbox.BuiltInDialects.Of(connection));
}
