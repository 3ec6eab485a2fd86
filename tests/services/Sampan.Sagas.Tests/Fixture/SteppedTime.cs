using Sampan.Testing;

namespace Sampan.Sagas.Tests.Fixture;

/// <summary>A manual clock that tells when the owner of a saga pauses, during a call or before a retry.</summary>
internal sealed class SteppedTime : TimeProvider
{
    // All limits of calls are longer.
    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(3);

    private readonly ManualTime _time = new();

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly List<Pause> _pauses = [];
    private TaskCompletionSource _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override long TimestampFrequency => _time.TimestampFrequency;

    public override long GetTimestamp() => _time.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => _time.GetUtcNow();

    public void Advance(TimeSpan duration) => _time.Advance(duration);

    /// <summary>Returns when a task has completed, or else the end of a pause that has begun.</summary>
    public async Task<DateTimeOffset?> WaitAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            Task paused;
            lock (_gate)
            {
                if (_pauses.Count > 0)
                {
                    return _pauses.Min(pause => pause.End);
                }

                _paused = new(TaskCreationOptions.RunContinuationsAsynchronously);
                paused = _paused.Task;
            }

            await Task.WhenAny(task, paused);
        }

        return null;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = _time.CreateTimer(callback, state, dueTime, period);
        if (dueTime <= TimeSpan.Zero || dueTime > _pauseMax)
        {
            return timer;
        }

        lock (_gate)
        {
            _pauses.Add(new Pause(this, timer, GetUtcNow() + dueTime));
            _paused.TrySetResult();
            return _pauses[^1];
        }
    }

    private sealed class Pause(SteppedTime owner, ITimer timer, DateTimeOffset end) : ITimer
    {
        public DateTimeOffset End => end;

        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            timer.Dispose();
            lock (owner._gate)
            {
                owner._pauses.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
