using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>The requests of <c>sampan consumers skip</c> for one handler. Any thread.</summary>
internal interface ISkippedMessages
{
    /// <summary>Whether an administrator waits for this message to become a dead letter.</summary>
    ValueTask<bool> ContainsAsync(ConsumeResult<byte[]?, byte[]?> received);

    /// <summary>Answers the requests for a new dead letter. If this fails, their commands time out.</summary>
    Task ConfirmAsync(ConsumeResult<byte[]?, byte[]?> received, CancellationToken stop);
}
