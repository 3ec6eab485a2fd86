namespace Sampan.Health;

/// <summary>
/// Finds a log whose write does not return. It counts checks instead of time, so that a pause of the whole process does
/// not look like a slow disk.
/// </summary>
/// <remarks>
/// <see cref="IsSlow"/> begins earlier and ends later than <see cref="IsStalled"/>. If all disks are equally slow, a
/// stalled store therefore finds only slow ones, and leaders do not move in circles.
/// </remarks>
internal sealed class LogStall
{
    private const int SlowChecks = 2, StalledChecks = 6;
    private const int SlowMemoryChecks = 16, StalledMemoryChecks = 10;

    private int _round;
    private long _checks;
    private long _begunAt;
    private long _slowUntil;
    private long _stalledUntil;

    /// <summary>Whether this store should not take over from another store.</summary>
    public bool IsSlow => _checks < _slowUntil;

    /// <summary>Whether other stores should take over from this store.</summary>
    public bool IsStalled => _checks < _stalledUntil;

    /// <summary>Records the round of the log writer that runs now; 0 if none does.</summary>
    public void Check(int openRound)
    {
        _checks++;
        if (openRound == 0 || openRound != _round)
        {
            (_round, _begunAt) = (openRound, _checks);
        }

        if (_checks - _begunAt >= SlowChecks)
        {
            _slowUntil = _checks + SlowMemoryChecks;
        }

        if (_checks - _begunAt >= StalledChecks)
        {
            _stalledUntil = _checks + StalledMemoryChecks;
        }
    }
}
