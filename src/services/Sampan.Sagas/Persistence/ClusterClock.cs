namespace Sampan.Persistence;

/// <summary>
/// The time of the cluster. All due times use it, so an instance with a wrong clock neither ends a wait early nor takes
/// the sagas of others. Any thread.
/// </summary>
internal sealed class ClusterClock(TimeProvider time)
{
    // Guards the fields below, which are the same moment on the cluster's clock and on the monotonic one.
    private readonly Lock _gate = new();
    private DateTimeOffset _cluster = time.GetUtcNow();
    private long _timestamp = time.GetTimestamp();

    /// <summary>The current time.</summary>
    public DateTimeOffset Now
    {
        get
        {
            lock (_gate)
            {
                return _cluster + time.GetElapsedTime(_timestamp);
            }
        }
    }

    /// <summary>Corrects the clock as little as a reading requires.</summary>
    /// <param name="reading">The time of the cluster at some moment of a request.</param>
    /// <param name="sent">The timestamp before that request.</param>
    /// <param name="answered">The timestamp after it.</param>
    public void Correct(DateTimeOffset reading, long sent, long answered)
    {
        var latest = reading + time.GetElapsedTime(sent, answered);
        lock (_gate)
        {
            var estimate = _cluster + time.GetElapsedTime(_timestamp, answered);
            _cluster = new DateTimeOffset(Math.Clamp(estimate.UtcTicks, reading.UtcTicks, latest.UtcTicks), default);
            _timestamp = answered;
        }
    }
}
