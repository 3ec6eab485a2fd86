using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Sampan.Contexts;
using Sampan.Sharding;

namespace Sampan;

/// <summary>Creates contexts for background jobs, migrations and new tenants. All methods are thread-safe.</summary>
/// <typeparam name="TContext">The context that was registered with <c>AddShardedDbContext</c>.</typeparam>
public sealed class ShardedDbContextFactory<[DynamicallyAccessedMembers(ShardedDbContextExtensions.Members)] TContext>
    where TContext : DbContext
{
    private readonly IServiceProvider _services;
    private readonly ShardedDataSource _shards;
    private readonly ShardInterceptor _interceptor;

    internal ShardedDbContextFactory(IServiceProvider services, ShardedDataSource shards, ShardInterceptor interceptor)
        => (_services, _shards, _interceptor) = (services, shards, interceptor);

    /// <summary>Creates a context for a tenant or user. The caller disposes it.</summary>
    /// <exception cref="ShardNotFoundException">The tenant is unknown or suspended.</exception>
    public TContext CreateDbContext(string key)
    {
        _shards.ActiveShardOf(key);
        return Create(context => new ShardBinding(context, _shards, () => key));
    }

    /// <summary>
    /// Creates a new database, calls <paramref name="migrate"/> with a context for it, and then adds the tenant to the
    /// map. See <c>ShardedDataSource.AddTenantAsync</c>.
    /// </summary>
    /// <exception cref="TenantExistsException">The map already has a tenant with this name.</exception>
    public Task AddTenantAsync(
        string tenant,
        Func<TContext, CancellationToken, Task> migrate,
        AddTenantOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(migrate);
        return _shards.AddTenantAsync(tenant, MigrateAsync, options, cancellation);

        async Task MigrateAsync(NpgsqlConnection connection, CancellationToken stop)
        {
            var context = Create(one => new ShardBinding(one, _shards, () => tenant) { NewDatabase = connection });
            await using var closing = context.ConfigureAwait(false);
            await migrate(context, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Creates and migrates a database on the server with the fewest tenants, and adds the tenant.</summary>
    /// <exception cref="TenantExistsException">The map already has a tenant with this name.</exception>
    public Task AddTenantAsync(
        string tenant, Func<TContext, CancellationToken, Task> migrate, CancellationToken cancellation) =>
        AddTenantAsync(tenant, migrate, new AddTenantOptions(), cancellation);

    /// <summary>Runs work on each shard, including suspended tenants. A failure affects only its own shard.</summary>
    /// <param name="work">Receives the shard and a context for it.</param>
    /// <param name="options">The parallelism and the time limit.</param>
    /// <param name="cancellation">Cancels the whole call.</param>
    /// <returns>A result for each shard, in the order of <see cref="ShardedDataSource.Shards"/>.</returns>
    public Task<IReadOnlyList<ShardResult<T>>> ForEachAsync<T>(
        Func<string, TContext, CancellationToken, Task<T>> work,
        ForEachShardOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        return _shards.Operations.ForEachAsync(_shards.Shards, VisitAsync, options, cancellation);

        async Task<T> VisitAsync(string shard, CancellationToken stop)
        {
            using var entered = _shards.Visit(shard);
            var context = Create(one => new ShardBinding(one, _shards, () => shard) { IsKeyShard = true });
            await using var closing = context.ConfigureAwait(false);
            return await work(shard, context, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Runs work on each shard, four at a time. Returns the value or the error of each shard.</summary>
    public Task<IReadOnlyList<ShardResult<T>>> ForEachAsync<T>(
        Func<string, TContext, CancellationToken, Task<T>> work, CancellationToken cancellation) =>
        ForEachAsync(work, new ForEachShardOptions(), cancellation);

    /// <summary>Runs work that returns no value on each shard. Returns whether it succeeded on each shard.</summary>
    public async Task<IReadOnlyList<ShardOutcome>> ForEachAsync(
        Func<string, TContext, CancellationToken, Task> work,
        ForEachShardOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(work);
        return await ForEachAsync<bool>(
            (shard, database, stop) => ShardOperations.WithResultAsync(work(shard, database, stop)),
            options,
            cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs work on each shard, four at a time. Returns whether it succeeded on each shard.</summary>
    public Task<IReadOnlyList<ShardOutcome>> ForEachAsync(
        Func<string, TContext, CancellationToken, Task> work, CancellationToken cancellation) =>
        ForEachAsync(work, new ForEachShardOptions(), cancellation);

    private TContext Create(Func<TContext, ShardBinding> bindingOf)
    {
        var scope = _services.CreateAsyncScope();
        try
        {
            var context = ShardedDbContextExtensions.Create<TContext>(scope.ServiceProvider);
            context.GetService<OwnedScope>().Scope = scope;
            _interceptor.Bind(bindingOf(context));
            return context;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }
}
