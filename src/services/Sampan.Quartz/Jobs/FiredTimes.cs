using Quartz;
using Quartz.Extensibility;
using Quartz.Impl.Triggers;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Keeps a replaced trigger from firing a time again, and from losing a time that is due.</summary>
internal static class FiredTimes
{
    // From the declaration of a trigger until it is stored, which includes the wait for the cluster.
    private static readonly TimeSpan _startTime = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Each start of a program replaces its triggers. Quartz computes the first time of the new one from now, but
    /// without fractions of a second, and the clock of this instance can be behind: so this time may have fired. Then
    /// the trigger continues with the time after the last one that has fired. A trigger without such a time fires as
    /// requested.
    /// </summary>
    public static void Skip(JobTransaction jobs, IOperableTrigger trigger, StoredTrigger replaced)
    {
        if (replaced.Previous is not { } fired)
        {
            return;
        }

        trigger.PreviousFireTimeUtc ??= fired;
        if (trigger.NextFireTimeUtc is { } next && next <= fired && next >= fired - ClockCheck.DifferenceMax)
        {
            var calendar = Misfires.CalendarOf(jobs, trigger.CalendarName);
            trigger.NextFireTimeUtc = TimeAfter(fired, trigger, calendar) ?? next;
        }
    }

    /// <summary>
    /// Returns the trigger that a starting program stores. If the replaced trigger has missed a time, the new one
    /// begins there, so that its misfire policy decides. Quartz's <c>IgnoreDuplicates</c> would ignore a new schedule.
    /// </summary>
    public static IOperableTrigger WithMissed(IOperableTrigger trigger, StoredTrigger? replaced, DateTimeOffset now)
    {
        if (replaced?.Next is not { } missed || missed > now || trigger.StartTimeUtc > now
            || !(trigger.NextFireTimeUtc > now))
        {
            return trigger;
        }

        // A transaction can be planned again, after another instance has fired that time.
        var copy = (IOperableTrigger)trigger.Clone();
        copy.StartTimeUtc = copy is ICronTrigger && missed < copy.StartTimeUtc ? missed : copy.StartTimeUtc;
        copy.NextFireTimeUtc = missed;
        return copy;
    }

    /// <summary>
    /// Returns the progress of a stored simple trigger in a declared one with the same schedule; null if they differ.
    /// Quartz would begin again at the start time, and so fire at once. A trigger that repeats and has no start time of
    /// its own begins now, so it continues the stored one too.
    /// </summary>
    public static IOperableTrigger? Continue(IOperableTrigger declared, IOperableTrigger? stored, DateTimeOffset now)
    {
        if (declared is not SimpleTriggerImpl next || stored is not ISimpleTrigger { PreviousFireTimeUtc: not null } old
            || (next.RepeatInterval, next.RepeatCount, next.EndTimeUtc)
                != (old.RepeatInterval, old.RepeatCount, old.EndTimeUtc)
            || !(next.StartTimeUtc == old.StartTimeUtc
                || (next.RepeatCount < 0 && next.StartTimeUtc <= now && now - next.StartTimeUtc < _startTime)))
        {
            return null;
        }

        var copy = (SimpleTriggerImpl)declared.Clone();
        (copy.StartTimeUtc, copy.TimesTriggered) = (old.StartTimeUtc, old.TimesTriggered);
        (copy.PreviousFireTimeUtc, copy.NextFireTimeUtc) = (old.PreviousFireTimeUtc, old.NextFireTimeUtc);
        return copy;
    }

    private static DateTimeOffset? TimeAfter(DateTimeOffset time, IOperableTrigger trigger, ICalendar? calendar)
    {
        var next = trigger.GetFireTimeAfter(time);
        while (next is { } excluded && calendar?.IsTimeIncluded(excluded) == false)
        {
            next = trigger.GetFireTimeAfter(excluded);
        }

        return next;
    }
}
