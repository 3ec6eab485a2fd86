using Sampan.Messaging;

namespace Sampan.SqlTransactions;

/// <summary>What a <see cref="TransactionTester"/> keeps instead of sending it. Any thread.</summary>
internal sealed class RecordedMessages
{
    // Guards the messages.
    private readonly Lock _gate = new();
    private readonly List<OutgoingMessage> _messages = [];

    /// <summary>Adds the messages of a transaction that has committed.</summary>
    public void Add(IEnumerable<OutgoingMessage> messages)
    {
        lock (_gate)
        {
            _messages.AddRange(messages);
        }
    }

    /// <summary>Returns all messages, in the order of their commits.</summary>
    public List<OutgoingMessage> ToList()
    {
        lock (_gate)
        {
            return [.. _messages];
        }
    }
}
