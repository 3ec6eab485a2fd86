using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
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
                (message, stop) => SendAsync(provider, message, stop),
                provider.GetRequiredService<Stalls>(),
                SampanMessageExtensions.LoggerOf(provider))
            {
                Root = NameScopes.Of(provider).Root,
            })
            .AddSingleton(provider => new MessageOutbox(provider))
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
