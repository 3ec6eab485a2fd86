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
    private readonly InboxAttempts _attempts = services.GetRequiredService<InboxAttempts>();

    /// <inheritdoc/>
    public Type Message => typeof(T);

    /// <inheritdoc/>
    public Type Handler => typeof(THandler);

    /// <inheritdoc/>
    public HandlerTransaction? Transaction { get; } =
        TransactionalClasses.Bind(services, typeof(THandler)) is var (loop, isolation) ? new(loop, isolation) : null;

    /// <inheritdoc/>
    public async Task CallAsync(AttemptScope scope, Delivery delivery, CancellationToken stop)
    {
        // Each attempt reads the message again, because a failed one may have changed the value.
        var message = _reader.Read(delivery);
        message.Attempts = _attempts;
        message.Uses = delivery.Uses;
        message.ClaimInbox = () => delivery.ClaimInbox(this);
        var handler = scope.Create<THandler>();
        if (Transaction is null)
        {
            TransactionalClasses.RequirePlain(typeof(THandler), handler.GetType());
        }

        await handler.HandleAsync(message, stop).ConfigureAwait(false);
        if (message.LastAnswer is { IsDone: false } answer)
        {
            throw new RejectedMessageException(answer.Reason);
        }
    }
}
