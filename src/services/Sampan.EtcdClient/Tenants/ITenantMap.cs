using System.Data.Common;

namespace Sampan.Tenants;

/// <summary>A shard map, as sagas and messages see it. Any thread.</summary>
internal interface ITenantMap
{
    /// <summary>The name of the map.</summary>
    string Name { get; }

    /// <summary>Whether the shards are numbered, so that the keys are users.</summary>
    bool HasUsers { get; }

    /// <summary>All shards, including suspended tenants.</summary>
    IReadOnlyList<string> Shards { get; }

    /// <summary>Returns the tenant that has a name now. An unknown one has no identity.</summary>
    Tenant Describe(string name);

    /// <summary>Returns the shard of a tenant or a user. Throws if the tenant is unknown or suspended.</summary>
    string ShardOf(string key) => key;

    /// <summary>Whether the tenant with this name is suspended.</summary>
    bool IsSuspended(string name);

    /// <summary>Returns the shard whose database has this name; null if there is none.</summary>
    string? FindShard(string database);

    /// <summary>Returns the future tenant of a database that this instance is migrating; otherwise null.</summary>
    Tenant? FindNew(string database) => null;

    /// <summary>Opens the database of a shard, even that of a suspended tenant.</summary>
    Task<DbConnection> OpenAsync(string shard, CancellationToken cancellation);
}
