using Sampan.Io;

namespace Sampan.Server.Tests.Fixture;

/// <summary>
/// The time of the machine, but timers with this interval do nothing while they are paused. A periodic job still runs
/// once, at the start of its store.
/// </summary>
internal sealed class PausedTimers(TimeSpan interval) : TimeProvider
{
    private readonly BootTimeProvider _time = new();
    private volatile bool _isPaused = true;

    public bool IsPaused
    {
        get => _isPaused;
        set => _isPaused = value;
    }

    public override long TimestampFrequency => _time.TimestampFrequency;

    public override long GetTimestamp() => _time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _time.GetUtcNow();

    // A job waits for its interval, less the time of its step.
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        dueTime > interval * 0.9 && dueTime <= interval && period == Timeout.InfiniteTimeSpan
            ? _time.CreateTimer(
                given =>
                {
                    if (!_isPaused)
                    {
                        callback(given);
                    }
                },
                state,
                dueTime,
                period: interval)
            : _time.CreateTimer(callback, state, dueTime, period);
}
