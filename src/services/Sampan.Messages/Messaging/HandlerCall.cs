using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>Reads a message, constructs the application's handler, and calls it.</summary>
internal sealed class HandlerCall<T, THandler>(
    IServiceProvider services, JsonSerializerOptions json, HandlerSettings settings) : IHandlerCall
    where THandler : IMessageHandler<T>
{
    private readonly MessageReader<T> _reader = new(json, settings);

    /// <inheritdoc/>
    public Type Message => typeof(T);

    /// <inheritdoc/>
    public Type Handler => typeof(THandler);

    /// <inheritdoc/>
    public HandlerTransaction? Transaction { get; } =
        TransactionalClasses.Bind(services, typeof(THandler)) is var (loop, isolation) ? new(loop, isolation) : null;

    /// <inheritdoc/>
    public HandlerGroupName? Group { get; } = NameOf(settings, services);

    /// <inheritdoc/>
    public async Task CallAsync(AttemptScope scope, Delivery delivery, CancellationToken stop)
    {
        // Each attempt reads the message again, because a failed one may have changed the value.
        var message = _reader.Read(delivery);
        var handler = scope.Create<THandler>();
        if (Transaction is null)
        {
            TransactionalClasses.RequirePlain(typeof(THandler), handler.GetType());
        }

        await handler.HandleAsync(message, stop).ConfigureAwait(false);
    }

    private static HandlerGroupName? NameOf(HandlerSettings settings, IServiceProvider services)
    {
        if (settings.Group is not { } group)
        {
            return null;
        }

        var scope = NameScopes.Of(services);
        var stated = services.GetServices<MessageHandlerBuilder>()
            .Where(builder => builder.Handler == typeof(THandler))
            .Select(builder => builder.Settings)
            .Where(one => string.Equals(scope.TopicOf(one.Topic), settings.Topic, StringComparison.Ordinal))
            .Select(one => one.Group).OfType<string>();
        return new(settings.Topic, group, MessageTypes.NameOf(typeof(THandler)), scope.TopicPrefix)
        {
            IsStated = !settings.IsGroupDerived,
            StatedGroups = [.. stated.Select(name => scope.TopicPrefix + name)],
        };
    }
}
