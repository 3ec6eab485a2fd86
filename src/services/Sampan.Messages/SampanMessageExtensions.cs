using System.Text.Json.Serialization.Metadata;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Records;
using Sampan.Sending;
using Sampan.SqlTransactions;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>
/// Adds the message queue to an application. Call <c>AddSampanServices</c> or <c>AddEtcdClient</c> too: the queue uses
/// the same user and certificates. The setting <c>SampanServices:Kafka</c> lists the Kafka addresses of the members. By
/// default, these are the hosts of the cluster's endpoints with the port 9092.
/// </summary>
public static class SampanMessageExtensions
{
    /// <summary>Adds the <see cref="MessageSender"/> and the <see cref="IOutbox"/>.</summary>
    public static IServiceCollection AddMessageSender(this IServiceCollection services)
    {
        // Otherwise, an application that only sends would notice a wrong setting at its first message.
        services.AddMessaging().AddOptions<MessageOptions>(nameof(QueueClient)).ValidateOnStart()
            .Configure<IServiceProvider>((_, provider) => ClientOf(provider));
        return services;
    }

    /// <summary>
    /// Changes the settings of the Kafka producer, for example its compression. The function must not
    /// change <c>acks</c>, <c>enable.idempotence</c> or <c>transactional.id</c>.
    /// </summary>
    public static IServiceCollection ConfigureMessageSender(
        this IServiceCollection services, Action<ProducerConfig> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return services.AddMessageSender().AddSingleton(new QueueClient.ProducerChange(configure));
    }

    /// <summary>
    /// Adds a handler for the messages of a topic, and the <see cref="MessageSender"/>. The instances of the service
    /// share the partitions. A new consumer group begins with the oldest message. The topic is created if it does not
    /// exist. If a topic has several handlers in one group, each message goes to the handlers of its type. A handler
    /// with a <see cref="TransactionalAttribute{TDatabase}"/> runs in a transaction, once for each message.
    /// </summary>
    /// <typeparam name="T">The type that the JSON of a message is read as.</typeparam>
    /// <typeparam name="THandler">The handler. Its parameters come from dependency injection.</typeparam>
    public static MessageHandlerBuilder AddMessageHandler<T, THandler>(this IServiceCollection services, string topic)
        where THandler : IMessageHandler<T>
    {
        var builder = new MessageHandlerBuilder(TopicNames.Check(topic, nameof(topic)), typeof(T))
        {
            Handler = typeof(THandler),
        };
        RunningWork.AddTo(services);
        services.AddMessageSender().AddStallAlarms().AddHostedService(provider => new GroupClaim(
            ClientOf(provider),
            TransactionServices.ClusterOf(provider),
            () => provider.GetServices<MessageHandlerBuilder>().Select(one => Complete(one, provider).Group)
                .OfType<string>().Distinct(StringComparer.Ordinal)));
        services.AddSingleton(builder).AddSingleton(provider =>
        {
            var (client, settings) = (ClientOf(provider), Complete(builder, provider));
            if (client.Json.TryGetTypeInfo(typeof(T), out var json))
            {
                LossWarnings.RequireReadable($"a message of {settings.Topic}", json);
                if (typeof(T).IsAbstract
                    && json is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, CreateObject: null })
                {
                    throw new InvalidOperationException(
                        $"JSON cannot create {typeof(T).Name} for its handler. Add [JsonDerivedType].");
                }
            }

            return new Handler(builder, settings, new HandlerCall<T, THandler>(provider, client.Json, settings));
        });
        services.AddSingleton<IHostedService>(provider => new GroupCheck(
            provider.GetServices<Handler>().First(one => one.Builder == builder).Call, ClientOf(provider).Time));
        services.AddSingleton(provider => CreateConsumer(builder, provider));
        return builder;
    }

    /// <summary>
    /// Adds a step that sends the input of the saga as a message. It cannot be undone. If the step is repeated,
    /// the copies of the message have the same ID.
    /// </summary>
    /// <param name="saga">The saga. The application must also call <see cref="AddMessageSender"/>.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="key">Returns the key of the message.</param>
    /// <param name="name">The name of the step, unique in the saga.</param>
    public static SagaBuilder<T> Send<T>(
        this SagaBuilder<T> saga, string topic, Func<T, string?>? key = null, string name = "send")
    {
        ArgumentNullException.ThrowIfNull(saga);
        TopicNames.Check(topic, nameof(topic));
        return saga.Add(
            new SagaStepRecord { Name = name },
            provider => new SendStep<T>(
                provider.GetService<MessageSender>() ?? throw new InvalidOperationException(
                    $"The step \"{name}\" sends a message, so call AddMessageSender too."),
                SampanSagaExtensions.TypeOf<T>(provider),
                topic,
                key),
            isCode: true);
    }

    /// <summary>
    /// Adds what senders, handlers and outboxes share. Nothing connects to a cluster before it is used.
    /// </summary>
    internal static IServiceCollection AddMessaging(this IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(QueueClient)))
        {
            return services;
        }

        KafkaLibrary.PreferPackaged();
        TransactionServices.AddWorkContext(services);
        services.AddStalls().TryAddSingleton<IOutbox>(provider => provider.GetRequiredService<CurrentOutbox>());
        return services
            .AddSingleton(provider => new CurrentOutbox(provider))
            .AddSingleton(provider => new MessageOutbox(provider))
            .AddSingleton<IOutboxTarget>(provider => new QueueTarget(provider))
            .AddSingleton(provider => new KeyDelays(provider))
            .AddHostedService(provider => provider.GetRequiredService<KeyDelays>())
            .AddSingleton(provider => new MessageFormat(provider))
            .AddSingleton(provider => new QueueClient(provider))
            .AddSingleton(provider => new MessageWriter(
                provider.GetRequiredService<MessageFormat>(),
                provider.GetRequiredService<CurrentTenant>(),
                MessageFormat.BatchBytesOf(provider),
                TransactionServices.TimeOf(provider)))
            .AddSingleton(provider => new MessageSender(provider));
    }

    /// <summary>Returns the logger of the package.</summary>
    internal static ILogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Sampan.Messages");

    private static QueueClient ClientOf(IServiceProvider provider) => provider.GetRequiredService<QueueClient>();

    // Hosted services start in the order of their registration. A consumer takes the place of its last handler, so
    // that each handler starts after the services that were added before it, such as a migration.
    private static IHostedService CreateConsumer(MessageHandlerBuilder builder, IServiceProvider provider)
    {
        var settings = Complete(builder, provider);
        var handlers = provider.GetServices<Handler>()
            .Where(one => (one.Settings.Topic, one.Settings.Group) == (settings.Topic, settings.Group)).ToList();
        if (handlers[^1].Builder != builder)
        {
            return new TransactionServices.NoService();
        }

        if (handlers.DistinctBy(one => one.Type).Count() > 1 && handlers.Find(IsUnnamed) is { } unnamed)
        {
            throw new InvalidOperationException(
                $"The handler of {MessageTypes.NameOf(unnamed.Type)} cannot share the group of \"{settings.Topic}\" "
                + "with other handlers, because its messages have no type. Send a class or a record instead.");
        }

        var group = new HandlerGroup(provider, ClientOf(provider).Json, settings);
        handlers.ForEach(handler => group.Add(handler.Call));
        var cluster = TransactionServices.ClusterOf(provider);
        var consumer = new TopicConsumer(ClientOf(provider), cluster, settings, group.CallAsync);
        provider.GetRequiredService<RunningWork>().Add(consumer.StopAsync);
        return consumer;

        bool IsUnnamed(Handler one) => !one.Settings.IsRaw && !MessageTypes.IsAnyJson(one.Type)
            && !MessageTypes.IsNamed(one.Type, ClientOf(provider).Json);
    }

    private static HandlerSettings Complete(MessageHandlerBuilder builder, IServiceProvider provider) =>
        builder.Settings.Complete(
            provider.GetRequiredService<MessageFormat>().Scope,
            provider.GetServices<MessageHandlerBuilder>().Select(other => other.Settings));

    private sealed record Handler(MessageHandlerBuilder Builder, HandlerSettings Settings, IHandlerCall Call)
    {
        public Type Type => Call.Message;
    }
}
