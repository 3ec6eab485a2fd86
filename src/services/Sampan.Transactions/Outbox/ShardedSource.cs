using System.Data.Common;
using Sampan.Tenants;

namespace Sampan.Outbox;

/// <summary>The outboxes in all databases of a shard map.</summary>
internal sealed class ShardedSource(ITenantMap map) : IOutboxSource
{
    /// <inheritdoc/>
    public IReadOnlyList<string> Names => map.Shards;

    /// <inheritdoc/>
    public SqlDialect? Dialect { get; init; }

    /// <inheritdoc/>
    public bool IsNew(DbConnection connection) => map.FindNew(connection.Database) is not null;

    /// <inheritdoc/>
    public string? Find(DbConnection connection) =>
        map.FindShard(connection.Database) ?? map.FindNew(connection.Database)?.Name;

    /// <inheritdoc/>
    public Tenant? TenantOf(string name, DbConnection connection) =>
        map.HasUsers ? null : map.FindNew(connection.Database) ?? map.Describe(name);

    /// <inheritdoc/>
    public async Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        // A removed tenant has no outbox anymore, and the rows of a new tenant wait until it is in the map.
        if (map.HasUsers || map.Describe(name).Identity.Length > 0)
        {
            var connection = await map.OpenAsync(name, stop).ConfigureAwait(false);
            await using var closing = connection.ConfigureAwait(false);
            await work(connection).ConfigureAwait(false);
        }
    }

    /// <summary>Whether a tenant selects a database of this map. A user's key belongs to one map only.</summary>
    public bool HasDatabaseFor(Tenant tenant) => tenant.IsUser
        ? map.HasUsers && string.Equals(tenant.Map, map.Name, StringComparison.Ordinal)
        : !map.HasUsers;
}
