using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>
/// The clock of one process: the local time of the running thread, but with its own origin and rate. So tests find code
/// that compares instants of two stores or assumes that two clocks run at the same rate. The wall clock can have an
/// additional offset.
/// </summary>
internal sealed class SimulatedClock : TimeProvider
{
    private static readonly DateTimeOffset _epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly SimulatedProcess _process;
    private readonly long _originTicks;

    // The periods for which the process was frozen, so that its clock stood still. In ascending order, without
    // overlaps.
    private readonly List<(Instant From, TimeSpan Duration)> _stops = [];
    private int _ratePpm;

    internal SimulatedClock(SimulatedProcess process, TimeSpan origin)
    {
        _process = process;
        _originTicks = origin.Ticks;
    }

    /// <summary>
    /// By how much the clock is faster than the timeline, in parts per million. Must be set before the workers start,
    /// because its instants must not jump.
    /// </summary>
    public int RatePpm
    {
        get => _ratePpm;
        set
        {
            Invariant.Holds(value > -1_000_000 && !_process.Runner.IsRunning);
            _ratePpm = value;
        }
    }

    /// <summary>The offset of the wall clock.</summary>
    public TimeSpan WallOffset { get; set; }

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <inheritdoc/>
    public override long GetTimestamp() => ToLocal(_process.Now).Ticks;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _epoch + new TimeSpan(_process.Now.Ticks) + WallOffset;

    /// <summary>Creates a timer that fires as an event of the process, outside of any worker's round.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new SimulatedTimer(_process, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Converts an instant of the timeline to this clock.</summary>
    public Instant ToLocal(Instant timeline)
    {
        if (timeline == Instant.Never)
        {
            return timeline;
        }

        var ticks = timeline.Ticks;
        foreach (var (from, duration) in _stops)
        {
            ticks -= Math.Clamp(timeline.Ticks - from.Ticks, 0, duration.Ticks);
        }

        return ShownAfter(ticks);
    }

    /// <summary>
    /// Returns the first instant of the timeline at which this clock shows at least <paramref name="local"/>; zero if
    /// that was before its origin.
    /// </summary>
    public Instant ToTimeline(Instant local)
    {
        if (local == Instant.Never || local.Ticks <= _originTicks)
        {
            return local == Instant.Never ? local : Instant.Zero;
        }

        var ticks = (Int128)(local.Ticks - _originTicks) * 1_000_000 / (1_000_000 + _ratePpm);
        var running = (long)Int128.Min(ticks, long.MaxValue / 2);
        while (ShownAfter(running) < local)
        {
            running++;
        }

        var found = new Instant(running);
        foreach (var (from, duration) in _stops)
        {
            found = found > from ? found.After(duration) : found;
        }

        return found;
    }

    /// <summary>
    /// Stops the clock for a while. It must not have shown any time after <paramref name="from"/> yet.
    /// </summary>
    internal void Stop(Instant from, TimeSpan duration)
    {
        Invariant.Holds(_stops.Count == 0 || from >= _stops[^1].From.After(_stops[^1].Duration));
        _stops.Add((from, duration));
    }

    // Returns what the clock shows after it has run for this time of the timeline.
    private Instant ShownAfter(long ticks) =>
        new(_originTicks + ticks + (long)((Int128)ticks * _ratePpm / 1_000_000));
}
