using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Records the end of a job, and what it means for its triggers.</summary>
internal static class CompletionPlans
{
    /// <summary>
    /// Ends a firing. Returns false and changes nothing if the firing does not exist any more: another node has
    /// recovered it.
    /// </summary>
    /// <param name="jobs">The transaction.</param>
    /// <param name="ended">What Quartz says about the end of the job.</param>
    /// <param name="started">
    /// The job as it was when it started. Its data is stored only if it has changed it, because another instance can
    /// have replaced the job since. Null: its data is not stored.
    /// </param>
    /// <param name="now">The time.</param>
    /// <param name="keepsTrigger">Whether a finished trigger stays, so that the next start does not repeat it.</param>
    public static bool Complete(
        JobTransaction jobs,
        TriggeredJobCompleteContext ended,
        StoredJob? started,
        DateTimeOffset now,
        bool keepsTrigger = false)
    {
        var firing = jobs.Tables.FiringsOf(ended.JobDetail.Key)
            .FirstOrDefault(firing => string.Equals(firing.Id, ended.Trigger.FireInstanceId, StringComparison.Ordinal));
        if (firing is null)
        {
            return false;
        }

        jobs.Delete(firing);
        if (started is { PersistsData: true } && jobs.Find(ended.JobDetail.Key) is { } job
            && started.HasOtherData(ended.JobDetail.JobDataMap, jobs.Json))
        {
            jobs.Put(job.With(ended.JobDetail.JobDataMap, jobs.Json));
        }

        if (keepsTrigger && ended.Instruction == SchedulerInstruction.DeleteTrigger
            && jobs.Find(ended.Trigger.Key) is { Next: null })
        {
            SetStatus(jobs, ended.Trigger.Key, TriggerStatus.Complete);
        }
        else if (jobs.Find(ended.Trigger.Key) is { } trigger)
        {
            Finish(jobs, trigger, ended, now);
        }

        return true;
    }

    /// <summary>Changes the status of a trigger. Returns whether it exists and had another status.</summary>
    public static bool SetStatus(JobTransaction jobs, TriggerKey key, TriggerStatus status)
    {
        if (jobs.Find(key) is not { } trigger || trigger.Status == status)
        {
            return false;
        }

        jobs.Put(trigger.With(status));
        return true;
    }

    private static void Finish(
        JobTransaction jobs, StoredTrigger trigger, TriggeredJobCompleteContext ended, DateTimeOffset now)
    {
        switch (ended.Instruction)
        {
            // The job may have given its trigger a new schedule.
            case SchedulerInstruction.DeleteTrigger when ended.Trigger.NextFireTimeUtc is not null
                || trigger.Next is null:
                SchedulePlans.DeleteTrigger(jobs, trigger.Key);
                break;
            case SchedulerInstruction.SetTriggerComplete:
                SetStatus(jobs, trigger.Key, TriggerStatus.Complete);
                break;
            case SchedulerInstruction.SetTriggerError:
                SetStatus(jobs, trigger.Key, TriggerStatus.Error);
                jobs.Notifications.Add(
                    signaler => signaler.NotifySchedulerListenersTriggerInError(trigger.Key));
                break;
            case SchedulerInstruction.RetryTrigger:
                Reschedule(jobs, trigger, ended.Trigger.NextFireTimeUtc, ended.Trigger.RetryAttempt);
                break;
            default:
                if (trigger is { StartsAfterEnd: true, Next: not null } && ended.Trigger is ISimpleTrigger simple)
                {
                    ContinueAfter(jobs, trigger, now + simple.RepeatInterval, ended.Trigger.EndTimeUtc);
                }
                else if (trigger is { Status: TriggerStatus.Waiting, Next: null } && !jobs.IsRunning(trigger.JobKey))
                {
                    // Its last time was skipped while the job ran.
                    SchedulePlans.DeleteTrigger(jobs, trigger.Key);
                }

                break;
        }
    }

    private static void ContinueAfter(
        JobTransaction jobs, StoredTrigger trigger, DateTimeOffset next, DateTimeOffset? end)
    {
        if (next <= (end ?? DateTimeOffset.MaxValue))
        {
            Reschedule(jobs, trigger, next, retryAttempt: 0);
            return;
        }

        if (OpenedTrigger.TryOpen(jobs, trigger, out _) is { Trigger: var finished })
        {
            jobs.Notifications.Add(signaler => signaler.NotifySchedulerListenersFinalized(finished));
        }

        SchedulePlans.DeleteTrigger(jobs, trigger.Key);
    }

    private static void Reschedule(JobTransaction jobs, StoredTrigger stored, DateTimeOffset? next, int retryAttempt)
    {
        // A trigger that cannot be read has been replaced while the job ran, and has its own next time.
        if (OpenedTrigger.TryOpen(jobs, stored, out _) is { Trigger: var trigger })
        {
            trigger.NextFireTimeUtc = next;
            trigger.RetryAttempt = retryAttempt;
            jobs.Put(StoredTrigger.Create(stored.Path, trigger, stored.Status, stored.Pause, jobs.Json));
        }
    }
}
