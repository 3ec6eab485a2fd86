namespace Sampan;

/// <summary>
/// Handles the messages of a topic. Each call has its own scope of dependency injection. Messages with the same key are
/// handled one after the other, and all other messages concurrently. A handler that changes a database should have a
/// <see cref="TransactionalAttribute{TDatabase}"/>.
/// </summary>
/// <typeparam name="T">The type that the JSON of a message is read as.</typeparam>
public interface IMessageHandler<T>
{
    /// <summary>
    /// Handles a message. After a crash, the same message can arrive again. If this method throws, the message is
    /// retried, and later messages with its key wait. A <see cref="RejectedMessageException"/> makes it a dead letter.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="stop">
    /// Canceled after <see cref="MessageHandlerBuilder.TimeLimit"/>, and when the host stops waiting for a shutdown.
    /// </param>
    Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop);
}
