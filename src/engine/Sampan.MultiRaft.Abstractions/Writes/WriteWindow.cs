namespace Sampan.MultiRaft.Abstractions.Writes;

/// <summary>
/// Finds how many bytes of writes keep a store busy without a long queue inside it, from the latency of finished
/// writes. Not thread-safe.
/// </summary>
/// <param name="targetMin">The <see cref="Target"/> for a store that is fast without a queue.</param>
internal sealed class WriteWindow(TimeSpan targetMin)
{
    /// <summary>The size of the smallest window.</summary>
    public const long BytesMin = 32 * 1024;

    private const long FirstBytes = 128 * 1024;
    private const long BytesMax = 8 * 1024 * 1024;

    // What a write takes without a queue; zero while that is within the target.
    private TimeSpan _ownLatency;

    /// <summary>The size of the window.</summary>
    public long Bytes { get; private set; } = FirstBytes;

    /// <summary>The latency at which the window keeps its size.</summary>
    public TimeSpan Target => 2 * _ownLatency > targetMin ? 2 * _ownLatency : targetMin;

    /// <summary>Restores the usual target, because the slow writes so far had another cause than the disk.</summary>
    public void ForgetLatency() => _ownLatency = TimeSpan.Zero;

    /// <summary>Adapts the window to a write that has succeeded.</summary>
    /// <param name="costBytes">What the write has counted as.</param>
    /// <param name="latency">Its time in the store.</param>
    /// <param name="hadNoQueue">Whether the writes before it had fitted into the smallest window.</param>
    /// <param name="isFull">Whether other writes wait for the window. An unused window must not grow.</param>
    public void Add(long costBytes, TimeSpan latency, bool hadNoQueue, bool isFull)
    {
        var isStoreSlow = hadNoQueue && latency > Target;
        if (isStoreSlow || latency < _ownLatency)
        {
            _ownLatency = latency;
        }

        // A whole window of writes doubles the size at most, and halves it at most.
        var used = latency / Target;
        var change = used < 0.6 ? costBytes : (long)(costBytes * Math.Max(1 - used, -0.5));
        if (isFull || change < 0)
        {
            Bytes = Math.Clamp(Bytes + change, BytesMin, BytesMax);
        }
    }
}
