using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Sampan.Sharding;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Adds sharded PostgreSQL databases to a program.</summary>
public static class ShardedNpgsqlExtensions
{
    /// <summary>
    /// Adds a <see cref="ShardedDataSource"/>. After <c>AddSampanServices</c> or <c>AddSampanConfiguration</c>, it
    /// follows the map that <c>sampan shards</c> keeps in the cluster. Otherwise the map is the section
    /// <c>Shards:NAME</c> of the program's configuration. Without a valid map, the host does not start.
    /// </summary>
    /// <remarks>With several maps, each is also a keyed service: <c>[FromKeyedServices("shop")]</c>.</remarks>
    /// <example>
    /// <code>
    /// builder.AddShardedNpgsql("shop");
    /// </code>
    /// </example>
    /// <param name="builder">The builder of the program.</param>
    /// <param name="name">The name of the map.</param>
    /// <param name="configure">Changes the data source of each database, for example to map enums.</param>
    /// <exception cref="FormatException">The name is wrong.</exception>
    /// <exception cref="EtcdException">The cluster is unavailable, and there is no map of an earlier run.</exception>
    public static IHostApplicationBuilder AddShardedNpgsql(
        this IHostApplicationBuilder builder, string name, Action<NpgsqlDataSourceBuilder>? configure = null)
    {
        ShardMapReader.CheckName(name);
        var configuration = builder.Configuration;
        MapSource.MaybeAdd(configuration, name);
        builder.Services.AddCurrentTenant().AddKeyedSingleton(name, (provider, _) =>
            new ShardedDataSource(name, configuration, configure, provider.GetService<ILoggerFactory>())
            {
                Current = provider.GetRequiredService<CurrentTenant>(),
            });
        builder.Services.AddSingleton<ITenantMap>(
            provider => new TenantMap(provider.GetRequiredKeyedService<ShardedDataSource>(name)));
        builder.Services.TryAddSingleton(provider => provider.GetRequiredKeyedService<ShardedDataSource>(name));
        builder.Services.AddSingleton<IHostedService>(provider => new MapAtStart(builder.Services, provider, name));
        return builder;
    }

    /// <summary>
    /// States that a context of <c>AddDbContextPool</c> or <c>AddDbContextFactory</c> keeps no connection of a tenant,
    /// for example because its database is outside of all shard maps. Without this, such a context stops the start.
    /// </summary>
    /// <typeparam name="TContext">The class of the context.</typeparam>
    public static IServiceCollection AllowPooledContext<TContext>(this IServiceCollection services)
        where TContext : class => services.AddSingleton(new SharedContexts.Allowed(typeof(TContext)));

    // A wrong map stops the start, and not the first request.
    private sealed class MapAtStart(IServiceCollection services, IServiceProvider provider, string name)
        : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            SharedContexts.RequireNone(services, provider, name);
            return Task.FromResult(provider.GetRequiredKeyedService<ShardedDataSource>(name));
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
