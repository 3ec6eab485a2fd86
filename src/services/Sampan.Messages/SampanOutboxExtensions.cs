using System.Data.Common;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Sampan.Base;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Tenants;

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
        return services.AddOutboxSource(provider => new SingleSource(provider, connect));
    }

    /// <summary>Adds an outbox in each database of a shard map that <c>AddShardedNpgsql</c> has added.</summary>
    public static IServiceCollection AddShardedOutbox(this IServiceCollection services, string map) =>
        services.AddOutboxSource(provider => SourceOf(provider, map));

    /// <summary>Returns the databases of a shard map.</summary>
    internal static IOutboxSource SourceOf(IServiceProvider provider, string map) => new ShardedSource(
        provider.GetServices<ITenantMap>().FirstOrDefault(one => string.Equals(one.Name, map, StringComparison.Ordinal))
        ?? throw new InvalidOperationException($"The outbox needs the shard map \"{map}\"; call AddShardedNpgsql."));

    /// <summary>Returns the defaults that the application has selected.</summary>
    internal static ReleaseDefaults DefaultsOf(IServiceProvider provider) =>
        SampanMessageExtensions.ClusterOf(provider).Connection.Options.ReleaseDefaults;

    /// <summary>Adds databases to the outbox.</summary>
    internal static IServiceCollection AddOutboxSource(
        this IServiceCollection services, Func<IServiceProvider, IOutboxSource> source)
    {
        services.AddStallAlarms().AddSingleton(source).TryAddSingleton(provider =>
        {
            var client = provider.GetRequiredService<QueueClient>();
            return new OutboxRelay(
                [.. provider.GetServices<IOutboxSource>()],
                (message, stop) => SendAsync(client, message, stop),
                client.Stalls,
                client.Logger)
            {
                Defaults = DefaultsOf(provider),
            };
        });
        services.TryAddSingleton(provider => new MessageOutbox(
            provider.GetRequiredService<OutboxRelay>(),
            provider.GetRequiredService<MessageWriter>(),
            provider.GetRequiredService<QueueClient>().Logger));
        return services.AddHostedService(provider => provider.GetRequiredService<OutboxRelay>());
    }

    private static async Task SendAsync(QueueClient client, OutgoingMessage message, CancellationToken stop)
    {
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
