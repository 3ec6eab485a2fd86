using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Sampan.Contexts;
using Sampan.Sharding;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Adds EF Core contexts for sharded PostgreSQL databases to an application.</summary>
public static class ShardedDbContextExtensions
{
    /// <summary>The members of a context that EF Core finds with reflection.</summary>
    internal const DynamicallyAccessedMemberTypes Members = DynamicallyAccessedMemberTypes.PublicConstructors
        | DynamicallyAccessedMemberTypes.NonPublicConstructors | DynamicallyAccessedMemberTypes.PublicProperties;

    /// <summary>
    /// Adds a scoped context that uses the database of the request's tenant, and a
    /// <see cref="ShardedDbContextFactory{TContext}"/> for work outside requests. It also calls
    /// <c>AddShardedNpgsql</c>, unless the application has done so.
    /// </summary>
    /// <remarks>
    /// The context looks up the server whenever it opens a connection, so <c>EnableRetryOnFailure</c> follows a move.
    /// It throws an <see cref="InvalidOperationException"/> if the scope has no tenant, or if the tenant changes.
    /// In the steps of a saga and in message handlers, it uses the <see cref="CurrentTenant"/>.
    /// </remarks>
    /// <param name="builder">The builder of the application.</param>
    /// <param name="name">The name of the shard map.</param>
    /// <param name="key">Returns the tenant or user of a scope, or null. It is called for each command.</param>
    /// <param name="configure">Changes the options for all tenants. It must not set a connection.</param>
    public static IHostApplicationBuilder AddShardedDbContext<[DynamicallyAccessedMembers(Members)] TContext>(
        this IHostApplicationBuilder builder,
        string name,
        Func<IServiceProvider, string?> key,
        Action<DbContextOptionsBuilder>? configure = null)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(key);
        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(TContext)))
        {
            throw new InvalidOperationException(
                $"{typeof(TContext).Name} is already registered. Register it only once, with AddShardedDbContext.");
        }

        if (!services.Any(one => one.ServiceType == typeof(ShardedDataSource) && Equals(one.ServiceKey, name)))
        {
            builder.AddShardedNpgsql(name);
        }

        services.AddCurrentTenant().AddSingleton(new ShardedContext(typeof(TContext), name))
            .TryAddSingleton(new TenantSource(key, name));
        var interceptor = new ShardInterceptor();
        services.AddDbContext<TContext>(
            options => Configure(options, interceptor, configure), optionsLifetime: ServiceLifetime.Singleton);
        services.AddSingleton(provider => new ShardedDbContextFactory<TContext>(
            provider, provider.GetRequiredKeyedService<ShardedDataSource>(name), interceptor));
        services.Replace(ServiceDescriptor.Scoped(scope =>
        {
            // Without a cluster, `dotnet ef` has no map. It needs only the model.
            if (EF.IsDesignTime && !builder.Configuration.GetSection($"{ShardMap.SectionOf(name)}:Servers").Exists())
            {
                return Create<TContext>(scope);
            }

            var shards = scope.GetRequiredKeyedService<ShardedDataSource>(name);
            var (current, map) = (scope.GetRequiredService<CurrentTenant>(), new TenantMap(shards));
            var context = Create<TContext>(scope);
            var caller = CallerScope.Of(scope);
            interceptor.Bind(new ShardBinding(context, shards, () => current.KeyOf(map, () => key(caller))));
            return context;
        }));
        return builder;
    }

    /// <summary>Creates a context without a tenant. A pool would keep the services of an earlier scope.</summary>
    internal static TContext Create<[DynamicallyAccessedMembers(Members)] TContext>(IServiceProvider scope)
        where TContext : DbContext =>
        ActivatorUtilities.CreateInstance<TContext>(scope, scope.GetRequiredService<DbContextOptions<TContext>>());

    private static void Configure(
        DbContextOptionsBuilder options, ShardInterceptor interceptor, Action<DbContextOptionsBuilder>? configure)
    {
        options.UseNpgsql().AddInterceptors(interceptor)
            .ReplaceService<IRelationalDatabaseCreator, ShardDatabaseCreator>();
        OwnedScope.AddTo(options);
        configure?.Invoke(options);
#pragma warning disable EF1001 // No public member shows a data source, which would otherwise be silently ignored.
        if (RelationalOptionsExtension.Extract(options.Options)
            is not global::Npgsql.EntityFrameworkCore.PostgreSQL.Infrastructure.Internal.NpgsqlOptionsExtension
            { Connection: null, ConnectionString: null, DataSource: null, DataSourceBuilderAction: null })
#pragma warning restore EF1001
        {
            throw new InvalidOperationException(
                $"The options of {options.Options.ContextType.Name} set a connection or a data source, but the shard "
                + "map selects the database. Call UseNpgsql without either, and configure the data sources with "
                + "AddShardedNpgsql.");
        }
    }
}
