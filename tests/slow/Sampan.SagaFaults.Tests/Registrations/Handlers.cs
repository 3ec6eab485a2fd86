namespace Sampan.SagaFaults.Tests.Registrations;

/// <summary>The messages of the application, and their handlers.</summary>
internal static class Handlers
{
    /// <summary>The request has stored a registration.</summary>
    public sealed record Submitted(Registration Registration);

    /// <summary>A registration was examined.</summary>
    public sealed record Validated(string Id, bool IsValid);

    /// <summary>The attendee must get a letter.</summary>
    public sealed record Letter(string Id, string Subject);

    /// <summary>Gets the same messages as <see cref="Validate"/>, in another consumer group.</summary>
    [Transactional<EventContext>]
    public sealed class Notify(EventContext events) : IMessageHandler<Submitted>
    {
        public Task HandleAsync(ReceivedMessage<Submitted> message, CancellationToken stop)
        {
            events.Record(message.Value.Registration.Id, "notified");
            return Task.CompletedTask;
        }
    }

    /// <summary>Sends a further message through a service.</summary>
    [Transactional<EventContext>]
    public sealed class Validate(EventContext events, Validator validator) : IMessageHandler<Submitted>
    {
        public async Task HandleAsync(ReceivedMessage<Submitted> message, CancellationToken stop)
        {
            var registration = message.Value.Registration;
            events.Record(registration.Id, "validated");
            await validator.ValidateAsync(registration, stop);
            if (registration.Trouble == Trouble.HandlerFailsOnce && message.Attempt == 1)
            {
                throw new InvalidOperationException("The first delivery fails.");
            }
        }
    }

    /// <summary>A singleton that knows nothing about transactions.</summary>
    public sealed class Validator(MessageSender sender)
    {
        public Task ValidateAsync(Registration registration, CancellationToken stop) => sender.SendAsync(
            "validated", new Validated(registration.Id, registration.Trouble != Trouble.Invalid), key: null, stop);
    }

    /// <summary>Signals the saga, which may not have started yet.</summary>
    [Transactional<EventContext>]
    public sealed class Signal(EventContext events, IOutbox outbox) : IMessageHandler<Validated>
    {
        public Task HandleAsync(ReceivedMessage<Validated> message, CancellationToken stop)
        {
            var (id, isValid) = message.Value;
            events.Record(id, "signaled");
            return isValid
                ? outbox.SignalSagaAsync<Registration>(id, "validation")
                : outbox.RefuseSagaAsync<Registration>(id, "validation", "The attendee is unknown.");
        }
    }

    /// <summary>Gets the messages of the steps.</summary>
    [Transactional<EventContext>]
    public sealed class Mail(EventContext events) : IMessageHandler<Letter>
    {
        public Task HandleAsync(ReceivedMessage<Letter> message, CancellationToken stop)
        {
            events.Record(message.Value.Id, $"mailed-{message.Value.Subject}");
            return Task.CompletedTask;
        }
    }
}
