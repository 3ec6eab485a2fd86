using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>What a test keeps instead of sending it. Any thread.</summary>
internal sealed class RecordedEntries
{
    // Guards the messages.
    private readonly Lock _gate = new();
    private readonly List<OutboxEntry> _messages = [];

    /// <summary>Adds the messages of a transaction that has committed.</summary>
    public void Add(IEnumerable<OutboxEntry> messages)
    {
        lock (_gate)
        {
            _messages.AddRange(messages);
        }
    }

    /// <summary>Adds a named message, in place of an earlier one with its name.</summary>
    public void Replace(OutboxEntry named)
    {
        Remove(named);
        Add([named]);
    }

    /// <summary>Removes the message with the name of an entry. Returns whether there was one.</summary>
    public bool Remove(OutboxEntry named)
    {
        lock (_gate)
        {
            var name = named.HashName();
            return _messages.RemoveAll(
                one => one.Name is not null && string.Equals(one.HashName(), name, StringComparison.Ordinal)) > 0;
        }
    }

    /// <summary>Removes the starts and signals of sagas, and returns them in the order of their commits.</summary>
    public List<OutboxEntry> TakeOrders()
    {
        lock (_gate)
        {
            var orders = _messages.FindAll(one => one.Order is not null);
            _messages.RemoveAll(one => one.Order is not null);
            return orders;
        }
    }

    /// <summary>Returns all messages, in the order of their commits.</summary>
    public List<OutboxEntry> ToList()
    {
        lock (_gate)
        {
            return [.. _messages];
        }
    }
}
