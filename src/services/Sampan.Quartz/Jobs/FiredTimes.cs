using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Keeps a replaced trigger from firing a time again.</summary>
internal static class FiredTimes
{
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

    /// <summary>The first time of a trigger after another time that its calendar includes.</summary>
    public static DateTimeOffset? TimeAfter(DateTimeOffset time, IOperableTrigger trigger, ICalendar? calendar)
    {
        var next = trigger.GetFireTimeAfter(time);
        while (next is { } excluded && calendar?.IsTimeIncluded(excluded) == false)
        {
            next = trigger.GetFireTimeAfter(excluded);
        }

        return next;
    }
}
