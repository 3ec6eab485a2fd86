namespace Sampan.Testing;

/// <summary>
/// A clock that a test advances. The monotonic clock only moves forward. The wall clock moves with it, but a test can
/// also set it forward or back, as an administrator would. Timers fire within <see cref="Advance"/>, on its thread, in
/// the order of their due times. Can be used from any thread.
/// </summary>
internal sealed class ManualTime : TimeProvider
{
    // Guards all fields and those of the timers. No other code is called while it is held.
    private readonly Lock _guard = new();
    private readonly List<ManualTimer> _timers = [];
    private DateTimeOffset _utcNow;
    private long _ticks;

    // Ends when a timer is set, and is then replaced.
    private TaskCompletionSource _isSet = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates a clock at the monotonic origin and the start of the year 2000.</summary>
    public ManualTime()
        : this(new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero))
    {
    }

    /// <summary>Creates a clock at the monotonic origin and the given wall time.</summary>
    public ManualTime(DateTimeOffset utcNow) => _utcNow = utcNow;

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <inheritdoc/>
    public override long GetTimestamp()
    {
        lock (_guard)
        {
            return _ticks;
        }
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        lock (_guard)
        {
            return _utcNow;
        }
    }

    /// <summary>Sets only the wall clock.</summary>
    public void SetUtcNow(DateTimeOffset utcNow)
    {
        lock (_guard)
        {
            _utcNow = utcNow;
        }
    }

    /// <summary>
    /// Advances both clocks. A timer that becomes due fires when the clocks show its due time. A callback may advance
    /// the time further.
    /// </summary>
    public void Advance(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        var target = GetTimestamp() + duration.Ticks;
        while (TakeDue(target) is { } due)
        {
            due.Fire();
        }
    }

    /// <summary>
    /// Until the task ends, advances to each timer that is due within <paramref name="delayMax"/>, and otherwise waits.
    /// So the time stands still while the code under test runs, and a slow thread pool lets no longer limit expire.
    /// </summary>
    public async Task AdvanceUntilAsync(Task ended, TimeSpan delayMax)
    {
        ArgumentNullException.ThrowIfNull(ended);
        while (!ended.IsCompleted)
        {
            var (delay, isSet) = FindNext();
            if (delay <= delayMax)
            {
                Advance(delay);
            }
            else
            {
                await Task.WhenAny(ended, isSet).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new ManualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    // Returns the time until the next timer is due, and a task that ends when a timer is set.
    private (TimeSpan Delay, Task IsSet) FindNext()
    {
        lock (_guard)
        {
            var due = _timers.Count > 0 ? _timers.Min(timer => timer.DueTicks) : long.MaxValue;
            return (new TimeSpan(Math.Max(0, due - _ticks)), _isSet.Task);
        }
    }

    // Returns the next timer that is due up to the target, and moves the clocks to its due time. Returns null when the
    // clocks have reached the target.
    private ManualTimer? TakeDue(long target)
    {
        lock (_guard)
        {
            var due = _timers.Where(timer => timer.DueTicks <= target).MinBy(timer => timer.DueTicks);
            MoveTo(due is null ? target : Math.Max(due.DueTicks, _ticks));
            if (due is not null)
            {
                due.DueTicks += due.PeriodTicks;
                if (due.PeriodTicks == 0)
                {
                    _timers.Remove(due);
                }
            }

            return due;
        }
    }

    private void MoveTo(long ticks)
    {
        if (ticks > _ticks)
        {
            _utcNow += new TimeSpan(ticks - _ticks);
            _ticks = ticks;
        }
    }

    private sealed class ManualTimer(ManualTime time, Action callback) : ITimer
    {
        private bool _isDisposed;

        public long DueTicks { get; set; }

        public long PeriodTicks { get; private set; }

        public void Fire() => callback();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._guard)
            {
                time._timers.Remove(this);
                if (_isDisposed)
                {
                    return false;
                }

                PeriodTicks = Math.Max(0, period.Ticks);
                if (dueTime >= TimeSpan.Zero)
                {
                    DueTicks = time._ticks + dueTime.Ticks;
                    time._timers.Add(this);
                    time._isSet.SetResult();
                    time._isSet = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                }

                return true;
            }
        }

        public void Dispose()
        {
            lock (time._guard)
            {
                _isDisposed = true;
                time._timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
