namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>
/// Finds out whether a replica is slow to apply what its group has committed. The window of a gate cannot prevent that,
/// because those entries also come from other members. Not thread-safe.
/// </summary>
/// <param name="indexes">Returns the commit index and the applied index of the replica.</param>
/// <param name="time">The clock.</param>
internal sealed class ApplyLag(Func<(ulong Committed, ulong Applied)> indexes, TimeProvider time)
{
    private static readonly TimeSpan _lagMax = TimeSpan.FromMilliseconds(60);
    private static readonly TimeSpan _sampleInterval = TimeSpan.FromMilliseconds(10);

    // The commit indexes of the last moments, the oldest first.
    private readonly Queue<(ulong Committed, long At)> _samples = new();
    private long _sampledAt;

    // The newest sample that is older than the limit.
    private ulong _dueIndex;

    /// <summary>Whether an entry is not applied although a call 60 ms ago or earlier has seen it committed.</summary>
    public bool IsLong()
    {
        var (committed, applied) = indexes();
        var now = time.GetTimestamp();
        while (_samples.TryPeek(out var oldest) && time.GetElapsedTime(oldest.At, now) >= _lagMax)
        {
            _dueIndex = _samples.Dequeue().Committed;
        }

        if (_samples.Count == 0 || time.GetElapsedTime(_sampledAt, now) >= _sampleInterval)
        {
            _samples.Enqueue((committed, now));
            _sampledAt = now;
        }

        return applied < Math.Min(_dueIndex, committed);
    }
}
