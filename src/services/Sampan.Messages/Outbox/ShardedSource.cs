using System.Data.Common;
using Sampan.Tenants;

namespace Sampan.Outbox;

/// <summary>The outboxes in all databases of a shard map.</summary>
internal sealed class ShardedSource(ITenantMap map) : IOutboxSource
{
    /// <inheritdoc/>
    public IReadOnlyList<string> Names => map.Shards;

    /// <inheritdoc/>
    public string? Find(DbConnection connection) => map.FindShard(connection.Database);

    /// <inheritdoc/>
    public Tenant? TenantOf(string name) => map.HasUsers ? null : map.Describe(name);

    /// <inheritdoc/>
    public async Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        // A removed tenant has no outbox anymore.
        if (map.HasUsers || map.Describe(name).Identity.Length > 0)
        {
            var connection = await map.OpenAsync(name, stop).ConfigureAwait(false);
            await using var closing = connection.ConfigureAwait(false);
            await work(connection).ConfigureAwait(false);
        }
    }
}
