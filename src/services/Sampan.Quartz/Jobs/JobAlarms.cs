using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// Raises an alarm when a job has failed, and ends it after the next success, on any instance. One listener serves one
/// scheduler.
/// </summary>
internal sealed class JobAlarms(ClusterAlarms alarms, ILogger logger) : IJobListener
{
    /// <inheritdoc/>
    public string Name => "Sampan.Alarms";

    /// <inheritdoc/>
    public async ValueTask JobWasExecuted(
        IJobExecutionContext context,
        JobExecutionException? jobException,
        CancellationToken cancellationToken = default)
    {
        // Names of schedulers can have characters that names of alarms cannot.
        var name = AlarmKeys.NameOf($"jobs.{context.Scheduler.SchedulerName}");
        var job = TenantStamps.Read(context.Trigger, context.JobDetail) is { IsUser: false } tenant
            ? $"{context.JobDetail.Key}{TenantStamps.SuffixOf(tenant)}"
            : context.JobDetail.Key.ToString();

        // Quartz runs all inputs of a class as one job. The success of one input does not repair another.
        if (context.JobDetail.Key.Group is SchedulerConstants.ScheduledJobGroup)
        {
            job += $" {(context.RecoveringTriggerKey ?? context.Trigger.Key).Name}";
        }

        try
        {
            if (jobException is null)
            {
                await alarms.EndAsync(name, job, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                var text = $"The job {job} has failed on {context.Scheduler.SchedulerInstanceId}: "
                    + jobException.GetBaseException().Message;
                await alarms.RaiseAsync(name, text, job, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (EtcdException exception)
        {
            Log.AlarmFailed(logger, name, exception.Message);
        }
    }
}
