using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Sampan.Outbox;
using Sampan.SqlTransactions;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Adds the transactions of a SQL database, with their inbox and outbox, for applications without EF Core. Handlers and
/// steps use them with <see cref="TransactionalAttribute{TDatabase}"/>, and requests with
/// <see cref="Transactions{TDatabase}"/>.
/// </summary>
public static class SampanTransactionExtensions
{
    /// <summary>
    /// Adds the transactions of a database, and registers <typeparamref name="TConnection"/> as a scoped service. In
    /// transactional code, that connection is open, and its <see cref="DbTransaction"/> is a service too.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="connect">Returns a new, closed connection. Its scope disposes it.</param>
    /// <param name="configure">Changes the isolation level, the dialect or the retention of the inbox.</param>
    public static IServiceCollection AddTransactions<TConnection>(
        this IServiceCollection services,
        Func<IServiceProvider, TConnection> connect,
        Action<SampanTransactionOptions>? configure = null)
        where TConnection : DbConnection
    {
        ArgumentNullException.ThrowIfNull(connect);
        var options = SampanTransactionOptions.From(configure);
        return services
            .AddDatabase<TConnection>(
                options,
                _ => new ConnectionDatabase<TConnection>(),
                provider => new SingleSource(provider, connect, typeof(TConnection).Name) { Dialect = options.Dialect })
            .AddScoped(scope => scope.GetRequiredService<SessionSlot>().Connect(connect, scope));
    }

    /// <summary>
    /// Adds the transactions of all databases of a shard map that <c>AddShardedNpgsql</c> has added. Classes with
    /// <c>[Transactional&lt;DbConnection&gt;]</c> inject the open <see cref="DbConnection"/> of the
    /// <see cref="CurrentTenant"/>.
    /// </summary>
    public static IServiceCollection AddShardedTransactions(
        this IServiceCollection services, string map, Action<SampanTransactionOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(map);
        var options = SampanTransactionOptions.From(configure);
        return services
            .AddDatabase<DbConnection>(
                options,
                provider => new ShardedDatabase(MapOf(provider), provider.GetRequiredService<CurrentTenant>()),
                provider => new ShardedSource(MapOf(provider)) { Dialect = options.Dialect })
            .AddScoped(scope => scope.GetRequiredService<SessionSlot>().RequireConnection());

        Tenants.ITenantMap MapOf(IServiceProvider provider) => OutboxServices.MapOf(provider, map);
    }

    /// <summary>Adds the loop, the outbox and the cleanup of a database.</summary>
    internal static IServiceCollection AddDatabase<TDatabase>(
        this IServiceCollection services,
        SampanTransactionOptions options,
        Func<IServiceProvider, SqlDatabase> database,
        Func<IServiceProvider, IOutboxSource> source)
        where TDatabase : class
    {
        TransactionalClasses.AddLoop<TDatabase>(services, provider =>
        {
            RequireScoped(services, typeof(TDatabase));
            return new SqlLoop(provider, provider.GetRequiredKeyedService<SqlDatabase>(typeof(TDatabase)), options);
        });
        services.AddKeyedSingleton(typeof(TDatabase), (provider, _) => database(provider));
        services.AddSingleton(provider => provider.GetRequiredKeyedService<SqlDatabase>(typeof(TDatabase)));
        services.TryAddScoped<SessionSlot>();
        services.TryAddScoped(scope => scope.GetRequiredService<SessionSlot>().RequireTransaction());
        services.AddOutboxSource(typeof(TDatabase), source);
        return services.AddSingleton<IHostedService>(provider =>
        {
            // A wrong registration fails the start of the application, and not its first transaction.
            TransactionalClasses.LoopOf(provider, typeof(TDatabase));
            return new InboxCleaner(
                provider.GetRequiredKeyedService<IOutboxSource>(typeof(TDatabase)),
                options.InboxRetention,
                TransactionServices.TimeOf(provider),
                TransactionServices.LoggerOf(provider));
        });
    }

    // With another lifetime, the application's classes would not get the instance that has the transaction.
    private static void RequireScoped(IServiceCollection services, Type database)
    {
        var lifetime = services.LastOrDefault(one => one.ServiceType == database && !one.IsKeyedService)?.Lifetime;
        if (lifetime != ServiceLifetime.Scoped)
        {
            var found = lifetime is null ? "not registered" : $"registered as {lifetime}";
            throw new InvalidOperationException(
                $"{database.Name} is {found}; for AddTransactions, its last registration must be Scoped.");
        }
    }
}
