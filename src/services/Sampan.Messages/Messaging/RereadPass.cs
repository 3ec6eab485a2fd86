namespace Sampan.Messaging;

/// <summary>
/// One pass through a partition, which brings dropped messages back to the keys that are no longer held. The lock of
/// its <see cref="PartitionWork"/> guards it.
/// </summary>
/// <remarks>
/// No message is left out, because:
/// <list type="number">
/// <item>A key follows the pass only if its first unread message is not before the cursor.</item>
/// <item>The cursor passes a message of a follower only if the key takes it. Otherwise, the key leaves there.</item>
/// <item>A key that drops messages again leaves too.</item>
/// </list>
/// </remarks>
internal sealed class RereadPass
{
    // One key with a long backlog leaves memory for the other keys that catch up.
    private const int KeyBytesMax = PartitionMemory.BytesMax / 4;

    private readonly HashSet<KeyQueue> _followers = [];

    /// <summary>The position of the next message to read; null if no pass runs.</summary>
    public Position? Cursor { get; private set; }

    /// <summary>Adds the keys that can take messages now, and begins or ends the pass.</summary>
    public void Plan(IEnumerable<KeyQueue> queues)
    {
        _followers.RemoveWhere(queue => queue.IsHeld);
        var firstOffset = _followers.Count == 0 ? 0 : Cursor?.Offset;
        _followers.UnionWith(queues.Where(
            queue => queue.Unread?.Offset >= firstOffset && !queue.IsHeld && queue.Bytes <= KeyBytesMax / 2));
        Cursor = _followers.MinBy(queue => queue.Unread?.Offset)?.Unread;
    }

    /// <summary>Moves the cursor past a message. Returns whether its key, if it is open, takes the message.</summary>
    public bool Pass(Position message, KeyQueue? queue)
    {
        Cursor = message with { Offset = message.Offset + 1 };
        if (queue is null || !_followers.Contains(queue) || message.Offset < queue.Unread?.Offset)
        {
            return false;
        }

        if (queue.IsHeld || queue.Bytes >= KeyBytesMax)
        {
            queue.Unread = message;
            Leave(queue);
            return false;
        }

        queue.Unread = Cursor;
        return true;
    }

    /// <summary>Moves the cursor across offsets that have no messages.</summary>
    public void SkipTo(Position position)
    {
        if (Cursor?.Offset < position.Offset)
        {
            Cursor = position;
        }
    }

    /// <summary>Tells the followers how far the pass has come. Returns those that have all their messages.</summary>
    public List<KeyQueue> Settle()
    {
        foreach (var queue in _followers.Where(queue => queue.Unread?.Offset < Cursor?.Offset))
        {
            queue.Unread = Cursor;
        }

        var complete = _followers.Where(queue => queue.Unread?.Offset >= queue.EndOffset).ToList();
        foreach (var queue in complete)
        {
            queue.Unread = null;
            Leave(queue);
        }

        return complete;
    }

    /// <summary>Lets a key wait for a later pass.</summary>
    public void Leave(KeyQueue queue) => _followers.Remove(queue);

    /// <summary>Lets all keys wait for a later pass.</summary>
    public void End()
    {
        _followers.Clear();
        Cursor = null;
    }
}
