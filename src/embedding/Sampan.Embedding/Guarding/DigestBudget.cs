namespace Sampan.Guarding;

/// <summary>
/// Limits how much JSON a store hashes before it answers commands, to about a hundredth of one core. Any thread.
/// </summary>
internal sealed class DigestBudget(TimeProvider time)
{
    private const double BytesPerSecond = 512 * 1024;
    private const double SavedBytesMax = 2 * 1024 * 1024;

    // The fixed cost of a digest.
    private const long BytesMin = 2048;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private double _savedBytes = SavedBytesMax;
    private long _timestamp = time.GetTimestamp();

    /// <summary>Returns whether the store can afford so many bytes, and subtracts them.</summary>
    public bool TrySpend(long bytes)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            var earned = Math.Max(time.GetElapsedTime(_timestamp, now).TotalSeconds, 0) * BytesPerSecond;
            (_savedBytes, _timestamp) = (Math.Min(_savedBytes + earned, SavedBytesMax), now);
            var isAffordable = _savedBytes >= bytes + BytesMin;
            _savedBytes -= isAffordable ? bytes + BytesMin : 0;
            return isAffordable;
        }
    }
}
