using System.Data.Common;
using System.Security.Cryptography;
using System.Text;
using Sampan.Sharding.Administration;
using Sampan.Tenants;

namespace Sampan.Sharding;

/// <summary>Shows a shard map to sagas and messages. Any thread.</summary>
internal sealed class TenantMap(ShardedDataSource shards) : ITenantMap
{
    /// <inheritdoc/>
    public string Name => shards.Name;

    /// <inheritdoc/>
    public bool HasUsers => shards.Router.Map.Count is not null;

    /// <inheritdoc/>
    public IReadOnlyList<string> Shards => shards.Shards;

    /// <summary>A tenant keeps its database when it moves, and a later tenant with its name gets another one.</summary>
    public Tenant Describe(string name)
    {
        var map = shards.Router.Map;
        return map.Count is not null ? new(name, Name, Tenant.User)
            : map.Find(name) is { } known ? new(known, Name, IdentityOf(map.DatabaseOf(known)))
            : new(Ascii.IsValid(name) ? name.ToLowerInvariant() : name, Name);
    }

    /// <inheritdoc/>
    public string ShardOf(string key) => shards.ActiveShardOf(key);

    /// <inheritdoc/>
    public bool IsSuspended(string name) =>
        shards.Router.Map is { Count: null } map && map.Find(name) is { } known && map.Marks.Suspended.Contains(known);

    /// <inheritdoc/>
    public string? FindShard(string database) => shards.Router.Map.FindByDatabase(database);

    /// <inheritdoc/>
    public Tenant? FindNew(string database) => shards.NewTenants.TryGetValue(database, out var tenant)
        ? new(tenant, Name, IdentityOf(ShardDatabase.Parse(server: string.Empty, database).OpenName))
        : null;

    /// <inheritdoc/>
    public async Task<DbConnection> OpenAsync(string shard, CancellationToken cancellation) =>
        await shards.OpenShardAsync(shard, cancellation).ConfigureAwait(false);

    // Other services get the identity in headers, and need not know the names of databases.
    private static string IdentityOf(string database) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(database)).AsSpan(0, 8));
}
