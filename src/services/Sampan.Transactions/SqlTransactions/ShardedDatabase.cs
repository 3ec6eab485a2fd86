using System.Data;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;

namespace Sampan.SqlTransactions;

/// <summary>The databases of a shard map, of which the current tenant selects one.</summary>
internal sealed class ShardedDatabase(ITenantMap map, CurrentTenant tenants) : SqlDatabase
{
    private string Key => tenants.KeyOf(map, () => tenants.Name) ?? throw new InvalidOperationException(
        $"A transaction in the shard map \"{map.Name}\" needs a tenant. Call AddTenants for requests, WithSagaTenant "
        + "for the endpoints of steps, or CurrentTenant.Enter.");

    /// <inheritdoc/>
    public override (string Name, SqlDialect Dialect) Locate(IServiceProvider scope, SqlDialect? stated) =>
        (map.ShardOf(Key), stated ?? SqlDialect.Postgres);

    /// <inheritdoc/>
    public override async Task<SqlSession> BeginAsync(
        IServiceProvider scope, IsolationLevel level, CancellationToken stop)
    {
        var connection = await map.OpenAsync(map.ShardOf(Key), stop).ConfigureAwait(false);
        scope.GetRequiredService<SessionSlot>().Connection = connection;
        return new ConnectionSession(await connection.BeginTransactionAsync(level, stop).ConfigureAwait(false));
    }
}
