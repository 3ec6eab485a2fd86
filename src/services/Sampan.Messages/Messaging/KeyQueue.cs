using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// The open messages of one key: first those in memory, and then those that must be read again. The lock of its
/// <see cref="PartitionWork"/> guards it.
/// </summary>
internal sealed class KeyQueue(long key, PartitionMemory memory)
{
    // About what the objects and tasks of a waiting message need.
    private const int OverheadBytes = 1024;

    // The first message is being delivered.
    private readonly Queue<Entry> _messages = new(capacity: 1);

    /// <inheritdoc cref="HoldRecord.KeyOf"/>
    public long Key => key;

    /// <summary>The message that is being delivered; null if there is none in memory.</summary>
    public ConsumeResult<byte[]?, byte[]?>? Current => _messages.TryPeek(out var first) ? first.Received : null;

    /// <summary>Whether the current message has failed.</summary>
    public bool IsHeld => _messages.TryPeek(out var first) && first.Budget == memory.Held;

    /// <summary>The size of the messages in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>From here to <see cref="EndOffset"/>, the messages are not in memory; null if all are.</summary>
    public Position? Unread { get; set; }

    /// <summary>The offset after the last message of the key.</summary>
    public long EndOffset { get; set; }

    /// <summary>The messages before this offset have waited for a hold, so they can be days old.</summary>
    public long DelayedUntil { get; set; }

    /// <summary>The position of the first open message; null if there is none.</summary>
    public Position? First => _messages.TryPeek(out var first) ? first.Position : Unread;

    /// <summary>Whether the key is held, or has not caught up after a hold.</summary>
    public bool IsBehind => IsHeld || Unread is not null || First?.Offset < DelayedUntil;

    /// <summary>Appends a message. Returns whether it is the current one, whose delivery must begin.</summary>
    public bool Append(ConsumeResult<byte[]?, byte[]?> received, PartitionMemory.Budget budget)
    {
        var entry = new Entry(received, SizeOf(received.Message))
        {
            Position = Position.Of(received.TopicPartitionOffset),
            Budget = budget,
        };
        _messages.Enqueue(entry);
        budget.Add(entry.Bytes);
        Bytes += entry.Bytes;
        return _messages.Count == 1;
    }

    /// <summary>Notes that the current message has failed.</summary>
    public void Hold()
    {
        var first = _messages.Peek();
        first.Budget.Remove(first.Bytes);
        first.Budget = memory.Held;
        first.Budget.Add(first.Bytes);
    }

    /// <summary>Removes the current message, which is done.</summary>
    public void Complete() => Free(_messages.Dequeue());

    /// <summary>Removes all messages after the current one from memory. Returns whether there were any.</summary>
    public bool MaybeDropWaiting()
    {
        if (_messages.Count <= 1)
        {
            return false;
        }

        var first = _messages.Dequeue();
        Unread = _messages.Peek().Position;
        while (_messages.TryDequeue(out var waiting))
        {
            Free(waiting);
        }

        _messages.Enqueue(first);
        _messages.TrimExcess();
        return true;
    }

    /// <summary>Forgets all offsets after a position at which the partition has begun a new life.</summary>
    public void Rewind(Position position)
    {
        foreach (var entry in _messages.Where(entry => entry.Position.Offset > position.Offset))
        {
            entry.Position = position;
        }

        if (Unread?.Offset > position.Offset)
        {
            Unread = position;
        }

        EndOffset = Math.Min(EndOffset, position.Offset);
        DelayedUntil = Math.Min(DelayedUntil, position.Offset);
    }

    private static long SizeOf(Message<byte[]?, byte[]?> message) => OverheadBytes
        + MessageHeaders.SizeOf(message)
        + (message.Headers?.Sum(header => header.Key.Length + (header.GetValueBytes()?.Length ?? 0)) ?? 0);

    private void Free(Entry entry)
    {
        entry.Budget.Remove(entry.Bytes);
        Bytes -= entry.Bytes;
    }

    private sealed class Entry(ConsumeResult<byte[]?, byte[]?> received, long bytes)
    {
        public ConsumeResult<byte[]?, byte[]?> Received => received;

        public long Bytes => bytes;

        public required Position Position { get; set; }

        public required PartitionMemory.Budget Budget { get; set; }
    }
}
