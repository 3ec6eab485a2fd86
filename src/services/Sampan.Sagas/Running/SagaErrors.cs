namespace Sampan.Running;

/// <summary>The errors in a row of one step, and when it is called again.</summary>
internal struct SagaErrors(TimeProvider time)
{
    // With the third error, a person is told.
    private const int AlarmCount = 3;

    private static readonly TimeSpan _firstDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _longestDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _longestBusyDelay = TimeSpan.FromSeconds(4);

    // An earlier call can run this long before it counts as an error.
    private static readonly TimeSpan _busyLimit = TimeSpan.FromMinutes(1);

    private int _count;
    private int _busyCount;
    private long _busySince;

    /// <summary>Whether people must be told.</summary>
    public readonly bool IsAlarm => _count >= AlarmCount;

    /// <summary>The number of errors.</summary>
    public readonly int Count => _count;

    /// <summary>The reason of the latest error.</summary>
    public string? Last { get; set; }

    /// <summary>Counts an error. Returns how long to wait before the next call.</summary>
    /// <param name="isBusy">Whether an earlier call of the step still runs.</param>
    /// <param name="delays">The delays of the step; null for the default.</param>
    public TimeSpan Add(bool isBusy, IReadOnlyList<TimeSpan>? delays)
    {
        if (!isBusy)
        {
            _busyCount = 0;
            return DelayAfter(++_count, _longestDelay, delays);
        }

        _busySince = _busyCount == 0 ? time.GetTimestamp() : _busySince;
        _busyCount++;
        _count += time.GetElapsedTime(_busySince) >= _busyLimit ? 1 : 0;
        return DelayAfter(_busyCount, _longestBusyDelay, delays);
    }

    private static TimeSpan DelayAfter(int count, TimeSpan longest, IReadOnlyList<TimeSpan>? delays)
    {
        var delay = _firstDelay * (1 << Math.Min(count - 1, 6));
        return delays?[Math.Min(count, delays.Count) - 1] ?? (delay < longest ? delay : longest);
    }
}
