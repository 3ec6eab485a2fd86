using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Outbox;
using Sampan.Tenants;

namespace Sampan;

/// <summary>Sends messages with the changes of a <see cref="DbContext"/>.</summary>
public static class OutboxContextExtensions
{
    /// <summary>
    /// Adds an outbox in the database of a context, or in all databases of a context of <c>AddShardedDbContext</c>.
    /// </summary>
    public static IServiceCollection AddOutbox<TContext>(this IServiceCollection services)
        where TContext : DbContext
    {
        if (services.Any(service => service.ServiceType == typeof(ContextSource<TContext>)))
        {
            return services;
        }

        services.TryAddSingleton(provider => new TransactionEvents(provider));
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton(typeof(IDbContextOptionsConfiguration<>), typeof(OutboxConfiguration<>)));
        return services
            .AddSingleton(provider => new ContextSource<TContext>(provider))
            .AddSingleton(new OutboxContext(typeof(TContext)))
            .AddOutboxSource(provider =>
                provider.GetServices<ShardedContext>().FirstOrDefault(one => one.Type == typeof(TContext)) is { } shards
                    ? SourceOf<TContext>(provider, shards.Map)
                    : provider.GetRequiredService<ContextSource<TContext>>());
    }

    /// <summary>
    /// Adds a message to the unsaved changes of the context. <c>SaveChanges</c> stores it in the same transaction as
    /// the other changes, and it is sent exactly if that transaction commits. The value is serialized now.
    /// </summary>
    /// <param name="context">A context of <see cref="AddOutbox"/>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="value">The value. It can be null only with options.</param>
    /// <param name="key">Messages with the same key keep the order of their commits. Can be null.</param>
    /// <param name="options">An ID, headers, a delay, or raw bytes.</param>
    public static void Send<T>(
        this DbContext context, string topic, T value, string? key, MessageOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        if (options is null)
        {
            ArgumentNullException.ThrowIfNull(value);
        }

        var tracker = OutboxTracker.Of(context) ?? throw OutboxTracker.Missing(context);
        tracker.Add(topic, value, key, options ?? new MessageOptions());
    }

    // The constructor of a sharded context can need a tenant, so an empty context with its provider is checked.
    private static IOutboxSource SourceOf<TContext>(IServiceProvider provider, string map)
        where TContext : DbContext
    {
        using var scope = provider.CreateScope();
        var database = scope.ServiceProvider.GetRequiredService<DbContextOptions<TContext>>().Extensions
            .Where(extension => extension.Info.IsDatabaseProvider).ToDictionary(extension => extension.GetType());
        var options = new DbContextOptionsBuilder(new DbContextOptions<DbContext>(database))
            .EnableServiceProviderCaching(cacheServiceProvider: false)
            .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));
        OutboxTracker.AddTo(options);
        using var empty = new DbContext(options.Options);
        (OutboxTracker.Of(empty) ?? throw OutboxTracker.Missing(empty)).Check();
        return SampanOutboxExtensions.SourceOf(provider, map);
    }
}
