using Sampan.Base;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests.Sagas;

/// <summary>
/// The process of an application, and its clock. Its timers, requests and answers all wait while it is frozen, and
/// never arrive after it is killed.
/// </summary>
internal sealed class AppProcess(World world) : TimeProvider
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Instant _frozenUntil;

    /// <summary>How far the system clock is ahead.</summary>
    public TimeSpan ClockError { get; set; }

    public Task Ended => _ended.Task;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => world.Timeline.Now.Ticks;

    public override DateTimeOffset GetUtcNow() => world.Now + ClockError;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        world.CheckThread();
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public void Freeze(TimeSpan duration) => _frozenUntil = world.Timeline.Now.After(duration);

    public void Kill() => _ended.TrySetResult();

    /// <summary>Completes after a time, as soon as the process runs.</summary>
    public Task PassAsync(TimeSpan duration)
    {
        var passed = new TaskCompletionSource();
        Plan(duration, passed.SetResult);
        return passed.Task;
    }

    private void Plan(TimeSpan delay, Action action) => world.Plan(delay, () =>
    {
        if (world.Timeline.Now < _frozenUntil)
        {
            Plan(_frozenUntil.Since(world.Timeline.Now) + world.UpTo(0.01), action);
        }
        else if (!Ended.IsCompleted)
        {
            action();
        }
    });

    private sealed class Timer(AppProcess process, Action fire) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Assert.Equal(Timeout.InfiniteTimeSpan, period);
            var change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process.Plan(dueTime, () =>
                {
                    if (change == _changes)
                    {
                        fire();
                    }
                });
            }

            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
