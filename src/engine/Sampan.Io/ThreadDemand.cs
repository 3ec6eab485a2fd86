using Sampan.Base;

namespace Sampan.Io;

/// <summary>
/// Decides how many threads a <see cref="WorkerThread"/> uses, by the time that its workers have run. Whether
/// they have computed or waited does not matter. Not thread-safe.
/// </summary>
internal sealed class ThreadDemand
{
    /// <summary>The time over which the load is measured.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    /// <summary>The number of idle periods in a row after which half of the threads are given up.</summary>
    public const int PeriodsUntilIdle = 10;

    // Shares of the time in which the threads run a worker. Half as many idle threads are not busy.
    private const double BusyShare = 0.75;
    private const double IdleShare = 0.3;

    private Instant? _begin;
    private TimeSpan _busy;
    private int _idlePeriods;

    /// <summary>The number of threads in use.</summary>
    public int Threads { get; private set; } = 1;

    /// <summary>Counts a round of a worker.</summary>
    public void Add(TimeSpan round) => _busy += round;

    /// <summary>
    /// Doubles or halves the number at the end of a period, and returns whether it has changed. After a slow round, all
    /// threads are used at once, because other workers probably wait for the same disk.
    /// </summary>
    public bool Check(Instant now, bool isAnySlow, int threadsMax)
    {
        var passed = now.Since(_begin ??= now);
        if (passed < Period && !isAnySlow)
        {
            return false;
        }

        var (share, before) = (_busy / (passed * Threads), Threads);
        (_begin, _busy) = (now, TimeSpan.Zero);
        _idlePeriods = share < IdleShare && !isAnySlow ? _idlePeriods + 1 : 0;
        if (share > BusyShare || isAnySlow)
        {
            Threads = isAnySlow ? threadsMax : Math.Min(Threads * 2, threadsMax);
        }
        else if (_idlePeriods == PeriodsUntilIdle)
        {
            (Threads, _idlePeriods) = ((Threads + 1) / 2, 0);
        }

        return Threads != before;
    }
}
