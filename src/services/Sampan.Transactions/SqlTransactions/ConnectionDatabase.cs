using System.Data;
using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.SqlTransactions;

/// <summary>A database whose connection is a scoped service.</summary>
internal sealed class ConnectionDatabase<TConnection> : SqlDatabase
    where TConnection : DbConnection
{
    /// <inheritdoc/>
    public override (string Name, SqlDialect Dialect) Locate(IServiceProvider scope, SqlDialect? stated) =>
        Describe(scope.GetRequiredService<TConnection>(), stated);

    /// <inheritdoc/>
    public override async Task<SqlSession> BeginAsync(
        IServiceProvider scope, IsolationLevel level, CancellationToken stop)
    {
        var connection = scope.GetRequiredService<TConnection>();
        if (connection.State == ConnectionState.Closed)
        {
            await connection.OpenAsync(stop).ConfigureAwait(false);
        }

        return new ConnectionSession(await connection.BeginTransactionAsync(level, stop).ConfigureAwait(false));
    }
}
