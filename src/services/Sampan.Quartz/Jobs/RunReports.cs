using System.Diagnostics.Metrics;
using Quartz;
using Quartz.Extensibility;
using Sampan.JobHistories;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Tells operators how runs have ended: in the history, in a metric and, for lost runs, by an alarm.</summary>
/// <param name="jobs">The documents of the scheduler.</param>
/// <param name="history">Its history.</param>
/// <param name="alarms">Its alarm; null if it raises none.</param>
/// <param name="meter">The meter of the connection.</param>
internal sealed class RunReports(JobDatabase jobs, JobHistory history, JobAlarms? alarms, Meter meter)
{
    private readonly Counter<long> _failures = meter.CreateCounter<long>(
        "sampan.jobs.failures", "{run}", "Runs of jobs that threw an exception or were lost.");

    /// <summary>Reports a run that has ended on this node.</summary>
    public void AddEnded(StoredFiring firing, TriggeredJobCompleteContext ended, DateTimeOffset now)
    {
        var run = JobRun.Of(firing, ended.Outcome, ended.Exception, now);
        var isLeft = run.Error is not null && ended.Instruction is not SchedulerInstruction.RetryTrigger;
        history.Add(isLeft ? run with { Input = FindInput(firing, run, ended.Trigger.JobDataMap) } : run);
        if (ended.Outcome is ExecutionOutcome.Failed)
        {
            Count(run);
        }
    }

    /// <summary>Describes a lost run. Call it before the recovery, which can delete its trigger and its job.</summary>
    public JobRun DescribeLost(StoredFiring firing)
    {
        var run = JobRun.OfLost(firing);
        return FindData(firing) is { } data ? run with { Input = FindInput(firing, run, data) } : run;
    }

    /// <summary>Reports a lost run whose firing this node has deleted.</summary>
    public void AddLost(JobRun run, bool isRestarted)
    {
        history.Add(isRestarted ? run with { Input = null } : run);
        Count(run);
    }

    /// <summary>Raises the alarm for a lost run. Returns false if another node was faster.</summary>
    /// <exception cref="EtcdException">The cluster did not answer.</exception>
    public async Task<bool> TryRaiseLostAsync(StoredFiring firing, CancellationToken cancellation)
    {
        if (alarms is null)
        {
            return true;
        }

        var data = FindData(firing) ?? [];
        return await alarms.TryRaiseLostAsync(jobs.Paths, firing, TriggerOf(firing), data, cancellation)
            .ConfigureAwait(false);
    }

    private static TriggerKey TriggerOf(StoredFiring firing) =>
        new(TenantStamps.GivenName(firing.TriggerKey.Name, firing.Tenant), firing.TriggerKey.Group);

    private RunInput? FindInput(StoredFiring firing, JobRun run, JobDataMap data)
    {
        // The history cuts long names, and a repetition must not start a job with another name.
        if (jobs.Read(tables => tables.Find(firing.JobKey)) is not { } job
            || !job.Key.Equals(new JobKey(run.Name, run.Group)))
        {
            return null;
        }

        // The repetition has a trigger of its own, but its success ends the alarm of this trigger.
        var repeated = new JobDataMap();
        data.ToList().ForEach(entry => repeated[entry.Key] = entry.Value);
        var origin = JobAlarms.OriginOf(TriggerOf(firing), data);
        repeated[SchedulerConstants.FailedJobOriginalTriggerName] = origin.Name;
        repeated[SchedulerConstants.FailedJobOriginalTriggerGroup] = origin.Group;
        return RunInput.Of(repeated, job, jobs.Json);
    }

    private JobDataMap? FindData(StoredFiring firing)
    {
        try
        {
            return jobs.Read(tables => tables.Find(firing.TriggerKey))?.OpenData(jobs.Json);
        }
        catch (JobPersistenceException)
        {
            // Data that this version of the application cannot read must not block the recovery.
            return null;
        }
    }

    private void Count(JobRun run) => _failures.Add(
        1, new("sampan.jobs.outcome", run.Outcome), new("sampan.jobs.scheduler", jobs.Paths.Scheduler));
}
