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

    private readonly HashSet<KeyLane> _followers = [];

    /// <summary>The position of the next message to read; null if no pass runs.</summary>
    public Position? Cursor { get; private set; }

    /// <summary>Adds the keys that can take messages now, and begins or ends the pass.</summary>
    public void Plan(IEnumerable<KeyLane> lanes)
    {
        _followers.RemoveWhere(lane => lane.IsHeld);
        var firstOffset = _followers.Count == 0 ? 0 : Cursor?.Offset;
        _followers.UnionWith(
            lanes.Where(lane => lane.Unread?.Offset >= firstOffset && !lane.IsHeld && lane.Bytes <= KeyBytesMax / 2));
        Cursor = _followers.MinBy(lane => lane.Unread?.Offset)?.Unread;
    }

    /// <summary>Moves the cursor past a message. Returns whether its key, if it is open, takes the message.</summary>
    public bool Pass(Position message, KeyLane? lane)
    {
        Cursor = message with { Offset = message.Offset + 1 };
        if (lane is null || !_followers.Contains(lane) || message.Offset < lane.Unread?.Offset)
        {
            return false;
        }

        if (lane.IsHeld || lane.Bytes >= KeyBytesMax)
        {
            lane.Unread = message;
            Leave(lane);
            return false;
        }

        lane.Unread = Cursor;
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
    public List<KeyLane> Settle()
    {
        foreach (var lane in _followers.Where(lane => lane.Unread?.Offset < Cursor?.Offset))
        {
            lane.Unread = Cursor;
        }

        var complete = _followers.Where(lane => lane.Unread?.Offset >= lane.EndOffset).ToList();
        foreach (var lane in complete)
        {
            lane.Unread = null;
            Leave(lane);
        }

        return complete;
    }

    /// <summary>Lets a key wait for a later pass.</summary>
    public void Leave(KeyLane lane) => _followers.Remove(lane);

    /// <summary>Lets all keys wait for a later pass.</summary>
    public void End()
    {
        _followers.Clear();
        Cursor = null;
    }
}
