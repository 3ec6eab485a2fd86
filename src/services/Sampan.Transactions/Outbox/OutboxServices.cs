using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>Adds the outboxes of an application, and the background service that sends their messages.</summary>
internal static class OutboxServices
{
    /// <summary>Returns a shard map.</summary>
    public static ITenantMap MapOf(IServiceProvider provider, string map) =>
        provider.GetServices<ITenantMap>().FirstOrDefault(one => string.Equals(one.Name, map, StringComparison.Ordinal))
        ?? throw new InvalidOperationException($"The outbox needs the shard map \"{map}\"; call AddShardedNpgsql.");

    /// <summary>Adds the outbox of a database. The source is a keyed service.</summary>
    public static IServiceCollection AddOutboxSource(
        this IServiceCollection services, Type database, Func<IServiceProvider, IOutboxSource> source) => services
        .AddKeyedSingleton(database, (provider, _) => source(provider))
        .AddSingleton(provider => provider.GetRequiredKeyedService<IOutboxSource>(database))
        .AddRelay();

    /// <summary>Adds the alarms for handlers and outboxes that make no progress.</summary>
    public static IServiceCollection AddStallAlarms(this IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(StallAlarms)))
        {
            return services;
        }

        return services.AddStalls()
            .AddSingleton(provider => new StallAlarms(
                provider.GetRequiredService<Stalls>(),
                TransactionServices.ClusterOf(provider),
                TransactionServices.LoggerOf(provider)))
            .AddClusterService<StallAlarms>();
    }

    /// <summary>Adds the <see cref="Stalls"/> and their health check.</summary>
    public static IServiceCollection AddStalls(this IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType == typeof(HasStalls)))
        {
            services.AddLogging().AddSingleton(new HasStalls())
                .TryAddSingleton(provider => new Stalls(TransactionServices.TimeOf(provider)));
            services.AddHealthChecks().AddCheck<Stalls>("sampan-messages");
        }

        return services;
    }

    /// <summary>
    /// Adds the package for messages if the application references it. That reference is all that an application
    /// states to get <c>IOutbox</c>, and this package cannot have one without bringing the Kafka client.
    /// </summary>
    public static void AddReferencedPackage(IServiceCollection services)
    {
        if (Type.GetType("Sampan.Sending.MessagePackage, Sampan.Messages", throwOnError: false) is { } type)
        {
            ((IOutboxPackage?)Activator.CreateInstance(type))?.AddTo(services);
        }
    }

    // A service whose steps send nothing needs neither a cluster nor its queue, so the relay connects at its first row.
    private static IServiceCollection AddRelay(this IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(OutboxRelay)))
        {
            return services;
        }

        return services.AddStallAlarms()
            .AddSingleton(provider => new OutboxRelay(
                [.. provider.GetServices<IOutboxSource>().Where(source => source.Dialect is not { HasOutbox: false })],
                (entries, stop) => SendAsync(provider, entries, stop),
                provider.GetRequiredService<Stalls>(),
                TransactionServices.LoggerOf(provider))
            {
                Root = NameScopes.Of(provider).Root,
            })
            .AddSingleton(provider => new OutboxStore(provider))
            .AddClusterService<OutboxRelay>();
    }

    private static Task<SendOutcome> SendAsync(
        IServiceProvider provider, IReadOnlyList<OutboxEntry> entries, CancellationToken stop)
    {
        var format = entries[0].Format;
        if (provider.GetServices<IOutboxTarget>().FirstOrDefault(one => one.Format == format) is { } target)
        {
            return target.SendAsync(entries, stop);
        }

        var missing = format == OutboxEntry.MessageFormat ? "the package Sampan.Messages" : "that saga";
        return Task.FromResult(SendOutcome.OfFirst(new ForeignRowException(missing)));
    }

    // A health check cannot be added twice.
    private sealed class HasStalls;
}
