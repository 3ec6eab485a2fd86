using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Tenants;

namespace Sampan.Outbox;

/// <summary>The outbox in the database of a context, which opens the connections with its interceptors.</summary>
internal sealed class ContextSource<TContext>(IServiceProvider services) : IOutboxSource
    where TContext : DbContext
{
    private readonly KnownAddresses _addresses = new();

    /// <inheritdoc/>
    public IReadOnlyList<string> Names { get; } = [typeof(TContext).Name];

    /// <inheritdoc/>
    public SqlDialect? Dialect { get; init; }

    /// <summary>Returns the outbox of the context, or those of its shard map. It creates no context.</summary>
    public static IOutboxSource Create(IServiceProvider services)
    {
        var dialect = services.GetKeyedService<SampanTransactionOptions>(typeof(TContext))?.Dialect;
        return services.GetServices<ShardedContext>().FirstOrDefault(one => one.Type == typeof(TContext)) is { } shards
            ? new ShardedSource(OutboxServices.MapOf(services, shards.Map)) { Dialect = dialect }
            : new ContextSource<TContext>(services) { Dialect = dialect };
    }

    /// <inheritdoc/>
    public string? Find(DbConnection connection) => _addresses.Contains(connection) ? Names[0] : null;

    /// <inheritdoc/>
    public void Refresh()
    {
        using var scope = services.CreateScope();
        _addresses.Add(scope.ServiceProvider.GetRequiredService<TContext>().Database.GetDbConnection());
    }

    /// <inheritdoc/>
    public async Task UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        var scope = services.CreateAsyncScope();
        await using var ending = scope.ConfigureAwait(false);
        var database = scope.ServiceProvider.GetRequiredService<TContext>().Database;
        await database.OpenConnectionAsync(stop).ConfigureAwait(false);
        try
        {
            await work(database.GetDbConnection()).ConfigureAwait(false);
        }
        finally
        {
            await database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }
}
