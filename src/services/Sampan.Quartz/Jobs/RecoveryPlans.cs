using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Handles the jobs of failed nodes.</summary>
internal static class RecoveryPlans
{
    /// <summary>The firings whose node does not exist any more.</summary>
    public static List<StoredFiring> Find(JobTables tables, JobPaths paths) =>
        [.. tables.Firings.Where(firing => tables.Find(paths.OfNode(firing.NodeLease)) is null)];

    /// <summary>
    /// Whether an interrupted job is left to the recovery, because its node was lost. Its end is then not that of its
    /// work, and must not be stored. The node's record can still exist, because a node gives up its session early.
    /// </summary>
    public static bool IsDue(JobTransaction jobs, TriggeredJobCompleteContext ended, string id)
    {
        var job = ended.JobDetail.Key;
        var firing = jobs.Tables.FiringsOf(job).FirstOrDefault(
            firing => string.Equals(firing.Id, id, StringComparison.Ordinal));
        if (firing is null)
        {
            return false;
        }

        var isLost = firing.InterruptRequested is null
            || jobs.Find<StoredNode>(jobs.Paths.OfNode(firing.NodeLease)) is null;
        var isUnfinished = ended.Outcome is ExecutionOutcome.Cancelled || jobs.Find(job)?.RequestsRecovery == true;
        return isLost && isUnfinished;
    }

    /// <summary>
    /// Deletes a firing and, if the job requests it, adds a trigger that starts the job again. Returns whether it did;
    /// null if the firing does not exist any more.
    /// </summary>
    /// <param name="jobs">The transaction.</param>
    /// <param name="firing">A firing of a failed node, or one that this node has recorded but not started.</param>
    /// <param name="isOwn">Whether the job has not started, so that it always has to.</param>
    /// <param name="time">The clock.</param>
    public static bool? Recover(JobTransaction jobs, StoredFiring firing, bool isOwn, TimeProvider time)
    {
        if (!string.Equals(jobs.Find<StoredFiring>(firing.Path)?.Id, firing.Id, StringComparison.Ordinal))
        {
            return null;
        }

        if (!isOwn)
        {
            // The firing can be known before its node. So the node must still be missing when this is written.
            var node = jobs.Paths.OfNode(firing.NodeLease);
            if (jobs.Find<StoredNode>(node) is not null)
            {
                return null;
            }

            jobs.Require(node);
        }

        jobs.Delete(firing);
        var trigger = jobs.Find(firing.TriggerKey);
        var restarts = jobs.Find(firing.JobKey) is { } job && (isOwn || job.RequestsRecovery);
        if (restarts)
        {
            SchedulePlans.AddTrigger(jobs, TriggerFor(jobs, firing, trigger, time), replace: true);
        }

        // At the end of the job, its last trigger would have been deleted.
        if (trigger is { Status: TriggerStatus.Waiting, Next: null })
        {
            SchedulePlans.DeleteTrigger(jobs, trigger.Key);
        }

        return restarts;
    }

    private static IOperableTrigger TriggerFor(
        JobTransaction jobs, StoredFiring firing, StoredTrigger? original, TimeProvider time)
    {
        var data = original?.OpenData(jobs.Json) ?? new JobDataMap();
        TenantStamps.Write(data, firing.Tenant ?? original?.Tenant, data.Text(TenantStamps.BaggageEntry));
        if (!data.ContainsKey(SchedulerConstants.FailedJobOriginalTriggerName))
        {
            data[SchedulerConstants.FailedJobOriginalTriggerName] =
                TenantStamps.GivenName(firing.TriggerKey.Name, firing.Tenant);
            data[SchedulerConstants.FailedJobOriginalTriggerGroup] = firing.TriggerKey.Group;
            data.PutAsString(SchedulerConstants.FailedJobOriginalTriggerFireTime, firing.Fired);
            data.PutAsString(
                SchedulerConstants.FailedJobOriginalTriggerScheduledFireTime, firing.Scheduled ?? firing.Fired);
        }

        var trigger = (IOperableTrigger)TriggerBuilder.Create(time)
            .WithIdentity($"recover_{firing.Instance}_{firing.Id}", SchedulerConstants.DefaultRecoveryGroup)
            .ForJob(firing.JobKey)
            .WithPriority(original?.Priority ?? TriggerConstants.DefaultPriority)
            .WithExecutionGroup(firing.ExecutionGroup)
            .UsingJobData(data)
            .StartAt(firing.Scheduled ?? firing.Fired)
            .WithSchedule(SimpleScheduleBuilder.Create()
                .WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires))
            .Build();
        trigger.ComputeFirstFireTimeUtc(calendar: null);
        return trigger;
    }
}
