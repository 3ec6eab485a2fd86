using Sampan.Base;

namespace Sampan.Simulation.Programs;

/// <summary>
/// The clock of a program that uses the cluster, and its events. Sagas and alarms wait for minutes, but the faults of a
/// run last for seconds. So this clock is faster than those of the stores.
/// </summary>
internal sealed class ProgramClock(SimulationWorld world, int speed) : TimeProvider
{
    private static readonly DateTimeOffset _epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private Instant _pausedUntil;

    /// <summary>Whether the program was killed.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The error of the wall clock.</summary>
    public TimeSpan WallOffset { get; set; }

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => world.Timeline.Now.Ticks * speed;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _epoch.AddTicks(GetTimestamp()) + WallOffset;

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ProgramTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Ends the program. None of its code runs after this.</summary>
    public void End() => HasEnded = true;

    /// <summary>Pauses the program, as if it got no processor time. Its clock continues.</summary>
    public void Pause(TimeSpan duration) =>
        _pausedUntil = Instant.Max(_pausedUntil, world.Timeline.Now.After(duration));

    /// <summary>Something arrives at the program. It runs now, or at the end of a pause.</summary>
    public void Run(Action action)
    {
        if (HasEnded)
        {
            return;
        }

        if (world.Timeline.Now < _pausedUntil)
        {
            world.Plan(_pausedUntil, () => Run(action));
            return;
        }

        action();
    }

    /// <summary>Runs code after a time of this clock.</summary>
    public void PlanAfter(TimeSpan duration, Action action) => world.PlanAfter(duration / speed, () => Run(action));
}
