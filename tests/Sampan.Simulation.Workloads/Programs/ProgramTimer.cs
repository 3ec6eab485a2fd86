namespace Sampan.Simulation.Programs;

/// <summary>A timer of a program. It fires as an event of its clock.</summary>
internal sealed class ProgramTimer(ProgramClock clock, Action callback) : ITimer
{
    private long _plan;

    /// <inheritdoc/>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        _plan++;
        if (dueTime >= TimeSpan.Zero)
        {
            Plan(dueTime, period);
        }

        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _plan++;

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void Plan(TimeSpan dueTime, TimeSpan period)
    {
        var plan = _plan;
        clock.PlanAfter(dueTime, () =>
        {
            if (plan != _plan)
            {
                return;
            }

            if (period > TimeSpan.Zero)
            {
                Plan(period, period);
            }

            callback();
        });
    }
}
