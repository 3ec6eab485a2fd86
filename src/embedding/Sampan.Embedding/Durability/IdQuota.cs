using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// Counts the bytes of the IDs in records of format 1, exactly as a <see cref="CommandIdTable"/> does. A replica must
/// refuse the same commands as one that keeps these IDs in memory.
/// </summary>
internal sealed class IdQuota
{
    private readonly PriorityQueue<int, long> _sizesByEnd = new();

    /// <summary>The size of all IDs whose retention has not ended.</summary>
    public long Bytes { get; private set; }

    /// <summary>Counts an ID.</summary>
    public void Add(KeptId kept)
    {
        _sizesByEnd.Enqueue(kept.SizeBytes, kept.EndTicks);
        Bytes += kept.SizeBytes;
    }

    /// <inheritdoc cref="ICommandIds.EndOld"/>
    public void EndOld(long timeTicks)
    {
        while (_sizesByEnd.TryPeek(out _, out var endTicks) && endTicks < timeTicks)
        {
            Bytes -= _sizesByEnd.Dequeue();
        }
    }
}
