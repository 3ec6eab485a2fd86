using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Adds and deletes jobs, triggers and calendars.</summary>
internal static class SchedulePlans
{
    /// <summary>Stores a job. If it persists its data, the stored values can take priority over its own.</summary>
    /// <exception cref="ObjectAlreadyExistsException">It exists, and may not be replaced.</exception>
    public static void AddJob(JobTransaction jobs, IJobDetail job, bool replace, bool keepsData = false)
    {
        if (!replace && jobs.Find(job.Key) is not null)
        {
            throw new ObjectAlreadyExistsException(job);
        }

        var next = StoredJob.Create(jobs.Paths.Of(job.Key), job, jobs.Json);
        jobs.Put(keepsData && next.PersistsData && jobs.Find(job.Key) is { PersistsData: true } stored
            ? next.WithDataOf(stored, jobs.Json)
            : next);
    }

    /// <summary>Stores a trigger. It is paused if its group, or that of its job, is paused.</summary>
    /// <exception cref="ObjectAlreadyExistsException">It exists, and may not be replaced.</exception>
    /// <exception cref="JobPersistenceException">Its job does not exist, or this store does not support it.</exception>
    public static void AddTrigger(JobTransaction jobs, IOperableTrigger trigger, bool replace, PauseInfo? pause = null)
    {
        if (jobs.Find(trigger.Key) is { } existing)
        {
            if (!replace)
            {
                throw new ObjectAlreadyExistsException(trigger);
            }

            FiredTimes.Skip(jobs, trigger, existing);
        }

        if (jobs.Find(trigger.JobKey) is null)
        {
            throw new JobPersistenceException(
                $"The trigger {trigger.Key} is for the job {trigger.JobKey}, which does not exist.");
        }

        if (trigger.Continuation != default)
        {
            throw new JobPersistenceException(
                $"The trigger {trigger.Key} starts after another one; the store of Sampan does not support this.");
        }

        pause ??= PausePlans.PauseOf(jobs, trigger.Key, trigger.JobKey);
        jobs.Scheduled.Add(trigger.Key);
        jobs.PutNew(StoredTrigger.Create(
            jobs.Paths.Of(trigger.Key),
            trigger,
            trigger is { NextFireTimeUtc: null, PreviousFireTimeUtc: not null } ? TriggerStatus.Complete
                : pause is null ? TriggerStatus.Waiting
                : TriggerStatus.Paused,
            pause,
            jobs.Json));
    }

    /// <summary>Stores a trigger, or keeps the one with the same name.</summary>
    public static ScheduleTriggerResult AddTrigger(
        JobTransaction jobs, IOperableTrigger trigger, TriggerConflict onConflict)
    {
        var existing = jobs.Find(trigger.Key);
        if (existing?.Next is { } next && (onConflict == TriggerConflict.Keep
            || (onConflict == TriggerConflict.KeepEarlier && next <= trigger.NextFireTimeUtc)))
        {
            jobs.Scheduled.Add(trigger.Key);
            return new ScheduleTriggerResult(next, ScheduleOutcome.Kept);
        }

        AddTrigger(jobs, trigger, replace: onConflict != TriggerConflict.Throw);
        return new ScheduleTriggerResult(
            trigger.NextFireTimeUtc ?? throw new JobPersistenceException($"The trigger {trigger.Key} never fires."),
            existing is null ? ScheduleOutcome.Created : ScheduleOutcome.Replaced);
    }

    /// <summary>Deletes a trigger and stores another one for the same job.</summary>
    /// <param name="jobs">The transaction.</param>
    /// <param name="existing">The trigger that is deleted.</param>
    /// <param name="trigger">The new one.</param>
    /// <param name="keepsPause">Whether it is paused if the deleted one was.</param>
    public static void ReplaceTrigger(
        JobTransaction jobs, StoredTrigger existing, IOperableTrigger trigger, bool keepsPause)
    {
        if (!existing.JobKey.Equals(trigger.JobKey))
        {
            throw new JobPersistenceException(
                $"The new trigger is for the job {trigger.JobKey}, but {existing.Key} is for {existing.JobKey}.");
        }

        FiredTimes.Skip(jobs, trigger, existing);
        jobs.Delete(existing);
        var pause = keepsPause && existing.Status == TriggerStatus.Paused ? existing.Pause : null;
        AddTrigger(jobs, trigger, replace: false, pause);
    }

    /// <summary>Deletes a trigger, and its job if this was its last one and the job is not durable.</summary>
    public static bool DeleteTrigger(JobTransaction jobs, TriggerKey key)
    {
        if (jobs.Find(key) is not { } trigger)
        {
            return false;
        }

        jobs.Delete(trigger);
        if (jobs.Find(trigger.JobKey) is { IsDurable: false } job && jobs.TriggersOf(job.Key).Count == 0)
        {
            jobs.Delete(job);
            jobs.Notifications.Add(signaler => signaler.NotifySchedulerListenersJobDeleted(job.Key));
        }

        return true;
    }

    /// <summary>
    /// Deletes a job with its triggers. If there are too many for one transaction, it deletes the first triggers, and
    /// the result is null: call it again.
    /// </summary>
    public static bool? DeleteJob(JobTransaction jobs, JobKey key)
    {
        foreach (var trigger in jobs.TriggersOf(key))
        {
            if (jobs.IsFull)
            {
                return null;
            }

            jobs.Delete(trigger);
        }

        if (jobs.Find(key) is not { } job)
        {
            return false;
        }

        jobs.Delete(job);
        return true;
    }

    /// <summary>Stores a calendar.</summary>
    /// <exception cref="ObjectAlreadyExistsException">It exists, and may not be replaced.</exception>
    public static void AddCalendar(JobTransaction jobs, string name, ICalendar calendar, bool replace)
    {
        var path = jobs.Paths.OfCalendar(name);
        if (!replace && jobs.Find<StoredCalendar>(path) is not null)
        {
            throw new ObjectAlreadyExistsException($"The calendar {name} already exists.");
        }

        jobs.Put(StoredCalendar.Create(path, name, calendar, jobs.Json));
    }

    /// <summary>Deletes a calendar.</summary>
    /// <exception cref="JobPersistenceException">A trigger uses it.</exception>
    public static bool DeleteCalendar(JobTransaction jobs, string name)
    {
        if (jobs.Find<StoredCalendar>(jobs.Paths.OfCalendar(name)) is not { } calendar)
        {
            return false;
        }

        var user = jobs.Tables.All<StoredTrigger>()
            .FirstOrDefault(trigger => string.Equals(trigger.CalendarName, name, StringComparison.Ordinal));
        if (user is not null)
        {
            throw new JobPersistenceException(
                $"The calendar {name} cannot be deleted: the trigger {user.Key} uses it.");
        }

        jobs.Delete(calendar);
        return true;
    }

    /// <summary>Computes the next time of a trigger again, after its calendar has changed.</summary>
    public static bool ApplyCalendar(
        JobTransaction jobs, TriggerKey key, ICalendar calendar, TimeSpan misfireThreshold)
    {
        if (jobs.Find(key) is not { } stored
            || OpenedTrigger.TryOpen(jobs, stored, out _) is not { Trigger: var trigger })
        {
            return false;
        }

        trigger.UpdateWithNewCalendar(calendar, misfireThreshold);
        jobs.Put(StoredTrigger.Create(stored.Path, trigger, stored.Status, stored.Pause, jobs.Json));
        return true;
    }
}
