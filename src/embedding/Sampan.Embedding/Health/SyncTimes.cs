namespace Sampan.Health;

/// <summary>Finds a disk whose syncs are slow all the time. Any thread.</summary>
internal sealed class SyncTimes(TimeProvider time)
{
    // An idle disk gets another chance.
    private static readonly TimeSpan _memory = TimeSpan.FromMinutes(1);

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly TimeSpan[] _latest = new TimeSpan[4];
    private int _next;
    private long _addedAt;

    /// <summary>The shortest and the longest of the latest syncs; zero if none is recent.</summary>
    public (TimeSpan Shortest, TimeSpan Longest) Range
    {
        get
        {
            lock (_gate)
            {
                return time.GetElapsedTime(_addedAt) < _memory ? (_latest.Min(), _latest.Max()) : default;
            }
        }
    }

    /// <summary>Records a sync.</summary>
    public void Add(TimeSpan duration)
    {
        lock (_gate)
        {
            _latest[_next] = duration;
            _next = (_next + 1) % _latest.Length;
            _addedAt = time.GetTimestamp();
        }
    }
}
