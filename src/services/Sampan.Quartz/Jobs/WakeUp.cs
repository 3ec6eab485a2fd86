using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Wakes the scheduler of this process when the next trigger is due for it.</summary>
internal sealed class WakeUp : IDisposable
{
    // The scheduler looks by itself at least this often, so a longer time needs no timer.
    private static readonly TimeSpan _delayMax = TimeSpan.FromHours(1);

    private readonly JobDatabase _jobs;
    private readonly JobNode _node;
    private readonly TriggerShares _shares;
    private readonly ISchedulerSignaler _signaler;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>Creates a timer that does not run.</summary>
    public WakeUp(
        JobDatabase jobs, JobNode node, TriggerShares shares, ISchedulerSignaler signaler, TimeProvider time)
    {
        (_jobs, _node, _shares, _signaler, _time) = (jobs, node, shares, signaler, time);
        _timer = time.CreateTimer(
            static state => (state as WakeUp)?.Wake(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the timer again.</summary>
    /// <param name="lookedAt">
    /// When the scheduler has looked for due triggers. It does not accept those that are left, so they do not wake it.
    /// </param>
    /// <param name="polls">Whether it must look at those again within a second.</param>
    public void Update(DateTimeOffset? lookedAt = null, bool polls = false)
    {
        var latest = polls ? lookedAt?.AddSeconds(1) : null;
        if (_jobs.Read(tables => NextTurn(tables, lookedAt ?? DateTimeOffset.MinValue, latest)) is not { } next)
        {
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            return;
        }

        var delay = next - _time.GetUtcNow();
        if (delay <= TimeSpan.Zero)
        {
            Wake();
        }
        else
        {
            // A timer can expire a little early.
            _timer.Change(
                (delay < _delayMax ? delay : _delayMax) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Wake() => _ = WakeAsync();

    private async Task WakeAsync() =>
        await _signaler.SignalSchedulingChange(candidateNewNextFireTimeUtc: null).ConfigureAwait(false);

    private DateTimeOffset? NextTurn(JobTables tables, DateTimeOffset after, DateTimeOffset? latest)
    {
        if (_node.Find(tables) is not { } node)
        {
            return null;
        }

        var first = latest;
        foreach (var trigger in tables.Waiting)
        {
            if (trigger.Next >= first)
            {
                break;
            }

            var turn = _shares.TurnOf(trigger, tables, node);
            if (turn > after && !(turn >= first) && tables.Find(trigger.JobKey) is { } job
                && !FiringPlans.IsHeld(tables, job, trigger, node))
            {
                first = turn;
            }
        }

        return first;
    }
}
