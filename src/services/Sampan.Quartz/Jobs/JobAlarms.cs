using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// Raises an alarm when a job has failed, and ends it after the next success, on any instance. One listener serves one
/// scheduler.
/// </summary>
internal sealed class JobAlarms(EtcdConnection cluster, ILogger logger) : IJobListener
{
    // A job that runs once never succeeds later, so its item stays until an operator ends the alarm.
    private const int ItemsMax = 200;

    private readonly ClusterAlarms _alarms = new(cluster);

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
                await _alarms.EndAsync(name, job, cancellationToken).ConfigureAwait(false);
            }
            else
            {
                var text = $"The job {job} has failed on {context.Scheduler.SchedulerInstanceId}: "
                    + jobException.GetBaseException().Message;
                var prefix = new AlarmKeys(cluster.Root).ItemsOf(name);
                var items = await cluster.ReadAsync(EtcdRange.Prefix(prefix), cancellationToken).ConfigureAwait(false);
                var item = items.All.Count < ItemsMax || items.Find(prefix + job) is not null ? job : "further jobs";
                await _alarms.RaiseAsync(name, text, item, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied && jobException is null)
        {
            // A user who cannot raise the alarm has none to end.
        }
        catch (EtcdException exception)
        {
            Log.AlarmFailed(logger, name, exception.Message);
        }
    }
}
