using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Sampan.Messaging;
using Sampan.Records;

namespace Sampan;

/// <summary>
/// Adds the message queue to an application. Call <c>AddSampanServices</c> or <c>AddEtcdClient</c> too: the queue uses
/// the same user and certificates. The setting <c>SampanServices:Kafka</c> lists the Kafka addresses of the members. By
/// default, these are the hosts of the cluster's endpoints with the port 9092.
/// </summary>
public static class SampanMessageExtensions
{
    /// <summary>Adds the <see cref="MessageSender"/>.</summary>
    public static IServiceCollection AddMessageSender(this IServiceCollection services)
    {
        services.TryAddSingleton(provider => new QueueClient(provider));
        services.TryAddSingleton(provider => new MessageSender(provider.GetRequiredService<QueueClient>()));
        return services;
    }

    /// <summary>
    /// Adds a handler for the messages of a topic, and the <see cref="MessageSender"/>. The instances of the service
    /// share the partitions. A new consumer group begins with the oldest message. The topic is created if it does not
    /// exist.
    /// </summary>
    /// <typeparam name="T">The type that the JSON of a message is read as.</typeparam>
    /// <typeparam name="THandler">The handler. Its parameters come from dependency injection.</typeparam>
    public static MessageHandlerBuilder AddMessageHandler<T, THandler>(this IServiceCollection services, string topic)
        where THandler : IMessageHandler<T>
    {
        var builder = new MessageHandlerBuilder(TopicNames.Check(topic, nameof(topic)));
        services.AddMessageSender().AddSingleton(builder).AddSingleton<IHostedService>(provider =>
        {
            var client = provider.GetRequiredService<QueueClient>();
            var settings = builder.Settings.Complete(
                provider.GetService<ServiceName>()?.Value,
                provider.GetServices<MessageHandlerBuilder>().Select(other => other.Settings));
            var call = new HandlerCall<T, THandler>(
                provider.GetRequiredService<IServiceScopeFactory>(), client.Json, settings);
            return new TopicConsumer(client, settings, call.CallAsync);
        });
        return builder;
    }

    /// <summary>
    /// Adds a step that sends the input of the saga as a message. It cannot be undone. After a step that commits a
    /// database transaction with <see cref="SagaCall.RunOnceAsync"/>, the message is sent exactly if the transaction
    /// has committed. If the step is repeated, the copies of the message have the same ID.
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
}
