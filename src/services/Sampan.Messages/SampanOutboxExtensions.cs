using System.Data.Common;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Tenants;
using Sampan.Transactional;

namespace Sampan;

/// <summary>Adds the <see cref="MessageOutbox"/>, and the background service that sends its messages.</summary>
public static class SampanOutboxExtensions
{
    /// <summary>Adds an outbox in a PostgreSQL, MySQL, MariaDB or SQLite database.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="connect">Returns a new, closed connection to the database. The outbox disposes it.</param>
    public static IServiceCollection AddOutbox(
        this IServiceCollection services, Func<IServiceProvider, DbConnection> connect)
    {
        ArgumentNullException.ThrowIfNull(connect);
        return services.AddMessageOutbox().AddSingleton<IOutboxSource>(
            provider => SingleSource.CreateChecked(provider, connect));
    }

    /// <summary>Adds an outbox in each database of a shard map that <c>AddShardedNpgsql</c> has added.</summary>
    public static IServiceCollection AddShardedOutbox(this IServiceCollection services, string map) =>
        services.AddMessageOutbox().AddSingleton<IOutboxSource>(provider => new ShardedSource(MapOf(provider, map)));

    /// <summary>Returns a shard map.</summary>
    internal static ITenantMap MapOf(IServiceProvider provider, string map) =>
        provider.GetServices<ITenantMap>().FirstOrDefault(one => string.Equals(one.Name, map, StringComparison.Ordinal))
        ?? throw new InvalidOperationException($"The outbox needs the shard map \"{map}\"; call AddShardedNpgsql.");

    /// <summary>Adds the <see cref="MessageOutbox"/>, which needs a cluster at the start.</summary>
    internal static IServiceCollection AddMessageOutbox(this IServiceCollection services)
    {
        services.AddMessageSender().AddRelay().TryAddSingleton(provider => new MessageOutbox(
            provider.GetRequiredService<OutboxRelay>(),
            provider.GetRequiredService<MessageWriter>(),
            provider.GetRequiredService<QueueClient>().Logger));
        services.AddOptions<MessageOptions>(nameof(MessageOutbox)).ValidateOnStart()
            .Configure<MessageOutbox>((_, _) => { });
        return services;
    }

    /// <summary>Adds the outbox of a database, unless the type has one. The source is a keyed service.</summary>
    internal static IServiceCollection AddOutboxSource(
        this IServiceCollection services, Type database, Func<IServiceProvider, IOutboxSource> source)
    {
        if (!services.Any(one => one.ServiceType == typeof(IOutboxSource) && Equals(one.ServiceKey, database)))
        {
            services.AddKeyedSingleton(database, (provider, _) => source(provider))
                .AddSingleton(provider => provider.GetRequiredKeyedService<IOutboxSource>(database));
        }

        return services.AddRelay();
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
                [.. provider.GetServices<IOutboxSource>()],
                (message, stop) => SendAsync(provider, message, stop),
                provider.GetRequiredService<Stalls>(),
                SampanMessageExtensions.LoggerOf(provider))
            {
                Defaults = SampanSagaExtensions.DefaultsOf(provider),
            })
            .AddSingleton(provider => new OutboxStore(provider.GetRequiredService<OutboxRelay>()))
            .AddClusterService<OutboxRelay>();
    }

    private static async Task SendAsync(IServiceProvider provider, OutgoingMessage message, CancellationToken stop)
    {
        if (message.ReadOrder() is { } order)
        {
            var saga = provider.GetKeyedService<SagaOrderRunner>(order.Name) ?? throw new InvalidOperationException(
                $"this application does not have the saga {PlainText.Name(order.Name)}");
            await saga.ExecuteAsync(order, stop).ConfigureAwait(false);
            return;
        }

        var client = provider.GetRequiredService<QueueClient>();
        try
        {
            await client.SendAsync(message.Topic, message.ToKafka(), message.Delay, stop).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Error.Code == ErrorCode.MsgSizeTooLarge && message.Delay is null)
        {
            // The cluster refuses a whole batch, which has the messages of other keys too.
            if (!await client.TrySendLargeAsync(message.Topic, message.ToKafka(), stop).ConfigureAwait(false))
            {
                throw;
            }
        }
    }
}
