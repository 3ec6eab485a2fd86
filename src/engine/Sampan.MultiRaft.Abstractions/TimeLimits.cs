namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Time limits of requests, all of the same duration. They share one timer, because a timer for each request would cost
/// more than the request's own memory. So a limit ends up to a sixteenth late. Any thread.
/// </summary>
internal sealed class TimeLimits
{
    private const int KeptMax = 1024;
    private const int ChecksPerLimit = 16;

    private readonly TimeSpan _limit;
    private readonly TimeProvider _time;

    // Guards all fields below and the links of the limits. No other code is called while it is held.
    private readonly Lock _gate = new();
    private readonly Stack<TimeLimit> _free = new();
    private TimeLimit? _oldest;
    private TimeLimit? _newest;
    private ITimer? _timer;
    private bool _isTimed;

    /// <summary>Limits of this duration.</summary>
    public TimeLimits(TimeSpan limit, TimeProvider time)
    {
        _limit = limit;
        _time = time;
    }

    /// <summary>Starts a limit. Its token is canceled when the time is up.</summary>
    public TimeLimit Begin()
    {
        var now = _time.GetTimestamp();
        var mustStart = false;
        TimeLimit limit;
        lock (_gate)
        {
            limit = _free.TryPop(out var free) ? free : new TimeLimit();
            limit.BeginsAt = now;
            limit.IsOpen = true;
            limit.Older = _newest;
            if (_newest is null)
            {
                _oldest = limit;
            }
            else
            {
                _newest.Newer = limit;
            }

            _newest = limit;
            (mustStart, _isTimed) = (!_isTimed, true);
        }

        if (mustStart)
        {
            Schedule(_limit);
        }

        return limit;
    }

    /// <summary>Ends a limit. It is used again, unless a callback may still cancel it.</summary>
    public void End(TimeLimit limit, bool isInUse = false)
    {
        lock (_gate)
        {
            // Otherwise its time is up, and the timer may be about to cancel it.
            if (limit.IsOpen)
            {
                Remove(limit);
                if (!isInUse && _free.Count < KeptMax && limit.TryReset())
                {
                    _free.Push(limit);
                }
            }
        }
    }

    private void Schedule(TimeSpan wait)
    {
        // Only one thread at a time schedules: the one that found no timer running, or the timer itself.
        _timer ??= _time.CreateTimer(
            static state => (state as TimeLimits)?.Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(wait, Timeout.InfiniteTimeSpan);
    }

    private void Check()
    {
        while (TakeExpired() is { } expired)
        {
            // A cancellation runs the code of the caller. With a timer for each, callers do not wait for each other.
            _ = _time.CreateTimer(
                static limit => (limit as TimeLimit)?.Cancel(), expired, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }

        TimeSpan left;
        lock (_gate)
        {
            _isTimed = _oldest is not null;
            if (_oldest is null)
            {
                return;
            }

            left = _limit - _time.GetElapsedTime(_oldest.BeginsAt);
        }

        var shortest = _limit / ChecksPerLimit;
        Schedule(left > shortest ? left : shortest);
    }

    private TimeLimit? TakeExpired()
    {
        lock (_gate)
        {
            var oldest = _oldest;
            if (oldest is null || _time.GetElapsedTime(oldest.BeginsAt) < _limit)
            {
                return null;
            }

            Remove(oldest);
            return oldest;
        }
    }

    // The caller holds the lock.
    private void Remove(TimeLimit limit)
    {
        if (limit.Older is null)
        {
            _oldest = limit.Newer;
        }
        else
        {
            limit.Older.Newer = limit.Newer;
        }

        if (limit.Newer is null)
        {
            _newest = limit.Older;
        }
        else
        {
            limit.Newer.Older = limit.Older;
        }

        (limit.Older, limit.Newer, limit.IsOpen) = (null, null, false);
    }
}
