using System.Text;
using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Decides what a starting application stores in place of a trigger that it declares again.</summary>
/// <param name="jobs">The transaction.</param>
/// <param name="stored">The stored trigger.</param>
/// <param name="now">The time.</param>
internal sealed class Redeclaration(JobTransaction jobs, StoredTrigger stored, DateTimeOffset now)
{
    /// <summary>
    /// Returns the declared trigger with the progress of the stored one; null if their declarations differ. Quartz
    /// would begin again at the start time, and so fire at once.
    /// </summary>
    public IOperableTrigger? Continue(IOperableTrigger declared, TriggerDeclaration declaration)
    {
        var old = stored.Show(jobs.Json);
        var earlier = stored.Declaration ?? TriggerDeclaration.Of(old, at: null, jobs.Json);
        var isEndless = stored.Next is not null && declared is not ISimpleTrigger { RepeatCount: >= 0 };
        if (!declaration.Repeats(earlier, isEndless, now))
        {
            // A start such as "today at 3:00" differs each day, and must not add a run.
            var isShifted = declaration.Start <= now && declaration.End == earlier.End && stored.Previous is not null;
            return isEndless && isShifted && declaration.HasScheduleOf(earlier) ? AfterNextRun(declared) : null;
        }

        // A simple trigger reduces its count when it misfires.
        var fields = jobs.Json.FieldsOf(declared);
        foreach (var (name, value) in jobs.Json.FieldsOf(old))
        {
            if (name is "RepeatCount" || TriggerDeclaration.Progress.Contains(name, StringComparer.Ordinal))
            {
                fields[name] = value?.DeepClone();
            }
        }

        var continued = jobs.Json.ReadTrigger(Encoding.UTF8.GetBytes(fields.ToJsonString()));
        if ((continued.CalendarName ?? stored.CalendarName) is not null)
        {
            ApplyCalendar(continued);
        }

        return continued;
    }

    /// <summary>
    /// Returns a trigger with a new schedule, which begins after the last run. If the stored trigger has missed a time,
    /// the new one begins there, so that its misfire policy decides.
    /// </summary>
    public IOperableTrigger Change(IOperableTrigger declared)
    {
        // A transaction can be planned again, after another instance has fired the stored trigger.
        var copy = (IOperableTrigger)declared.Clone();
        if (stored.Previous is { } fired && copy.NextFireTimeUtc <= fired)
        {
            var calendar = Misfires.CalendarOf(jobs, copy.CalendarName);
            copy.NextFireTimeUtc = FiredTimes.TimeAfter(fired, copy, calendar) ?? copy.NextFireTimeUtc;
        }

        if (stored.Next is { } missed && missed <= now && copy.StartTimeUtc <= now && copy.NextFireTimeUtc > now)
        {
            copy.StartTimeUtc = copy is ICronTrigger && missed < copy.StartTimeUtc ? missed : copy.StartTimeUtc;
            copy.NextFireTimeUtc = missed;
        }

        return copy;
    }

    private IOperableTrigger AfterNextRun(IOperableTrigger declared)
    {
        var copy = (IOperableTrigger)declared.Clone();
        copy.NextFireTimeUtc = stored.Next;
        return copy;
    }

    // The start may have declared other holidays. A missed time stays if the calendar still includes it.
    private void ApplyCalendar(IOperableTrigger trigger)
    {
        if (trigger.NextFireTimeUtc is not { } next)
        {
            return;
        }

        var calendar = Misfires.CalendarOf(jobs, trigger.CalendarName);
        var coming = FiredTimes.TimeAfter(stored.Previous > now ? stored.Previous.Value : now, trigger, calendar);
        if (coming < next || calendar?.IsTimeIncluded(next) == false)
        {
            trigger.NextFireTimeUtc = coming;
        }
    }
}
