using Sampan.Regions.Protocol;

namespace Sampan.Regions.Outbox;

/// <summary>What writes with messages need from the message queue of a store. Any thread.</summary>
internal interface IOutboxTopics
{
    /// <summary>Throws a <c>RaftException</c> unless the topics exist, and accept these messages.</summary>
    ValueTask AdmitAsync(List<OutboxMessage> messages, CancellationToken cancellation);
}
