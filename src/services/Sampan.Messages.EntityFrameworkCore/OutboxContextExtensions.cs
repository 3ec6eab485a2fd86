using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Base;
using Sampan.Outbox;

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
        if (services.Any(service => service.ServiceType == typeof(OutboxContext)
            && Equals(service.ImplementationInstance, new OutboxContext(typeof(TContext)))))
        {
            return services;
        }

        services.TryAddSingleton(provider => new TransactionEvents(provider));
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton(typeof(IDbContextOptionsConfiguration<>), typeof(OutboxConfiguration<>)));
        services.AddOptions<MessageOptions>(typeof(TContext).FullName).ValidateOnStart()
            .Configure<IServiceProvider>((_, provider) => Check<TContext>(provider));
        return services
            .AddSingleton(new OutboxContext(typeof(TContext)))
            .AddMessageOutbox()
            .AddOutboxSource(typeof(TContext), ContextSource<TContext>.Create);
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

    private static void Check<TContext>(IServiceProvider provider)
        where TContext : DbContext
    {
        var source = provider.GetRequiredKeyedService<IOutboxSource>(typeof(TContext));
        if (source is ShardedSource)
        {
            CheckSharded<TContext>(provider);
            return;
        }

        using var scope = provider.CreateScope();
        var context = scope.ServiceProvider.GetRequiredService<TContext>();
        source.DialectOf(context.Database.GetDbConnection());
        source.Refresh();
        if (OutboxTracker.Of(context) is { } tracker)
        {
            tracker.Check();
        }
        else if (SampanSagaExtensions.DefaultsOf(provider).Has(DefaultCase.ContextWithoutOutbox))
        {
            // Otherwise only Send throws, because the application may use nothing but MessageOutbox.
            throw OutboxTracker.Missing(context);
        }
    }

    // The constructor of a sharded context can need a tenant, so an empty context with its provider is checked.
    private static void CheckSharded<TContext>(IServiceProvider provider)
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
    }
}
