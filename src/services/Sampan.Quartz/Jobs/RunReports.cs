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
        history.Add(run);
        if (ended.Outcome is ExecutionOutcome.Failed)
        {
            Count(run);
        }
    }

    /// <summary>Reports a lost run whose firing this node has deleted.</summary>
    public void AddLost(StoredFiring firing)
    {
        var run = JobRun.OfLost(firing);
        history.Add(run);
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

        // A run that repeats a lost one has a trigger of its own.
        var data = ReadData(firing);
        var trigger = data.Text(SchedulerConstants.FailedJobOriginalTriggerName)
            ?? TenantStamps.GivenName(firing.TriggerKey.Name, firing.Tenant);
        return await alarms.TryRaiseLostAsync(jobs.Paths, firing, trigger, data, cancellation).ConfigureAwait(false);
    }

    private JobDataMap ReadData(StoredFiring firing)
    {
        try
        {
            return jobs.Read(tables => tables.Find(firing.TriggerKey))?.OpenData(jobs.Json) ?? [];
        }
        catch (JobPersistenceException)
        {
            // Data that this version of the application cannot read must not block the recovery.
            return [];
        }
    }

    private void Count(JobRun run) => _failures.Add(
        1, new("sampan.jobs.outcome", run.Outcome), new("sampan.jobs.scheduler", jobs.Paths.Scheduler));
}
