using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.Jobs;

/// <summary>
/// Raises an alarm when a run of a job has failed or is lost, and ends it after the next success of the same trigger
/// with the same data, on any instance. A manual run counts for all triggers. One object serves one scheduler.
/// </summary>
internal sealed class JobAlarms(EtcdConnection cluster, SchedulerStart start, ILogger logger) : IJobListener
{
    // A job that runs once never succeeds later, so its item stays until an operator ends the alarm.
    private const int ItemsMax = 200;
    private const string TriggerPart = " (trigger ";

    private readonly ClusterAlarms _alarms = new(cluster);

    /// <inheritdoc/>
    public string Name => "Sampan.Alarms";

    /// <summary>Returns the trigger that first started a run. A recovery or a repetition has one of its own.</summary>
    public static TriggerKey OriginOf(TriggerKey trigger, JobDataMap data) => new(
        data.Text(SchedulerConstants.FailedJobOriginalTriggerName) ?? trigger.Name,
        data.Text(SchedulerConstants.FailedJobOriginalTriggerGroup) ?? trigger.Group);

    /// <inheritdoc/>
    public async ValueTask JobWasExecuted(
        IJobExecutionContext context,
        JobExecutionException? jobException,
        CancellationToken cancellationToken = default)
    {
        var name = NameOf(start.StoredName);
        var data = context.Trigger.JobDataMap;
        var trigger = OriginOf(context.Trigger.Key, data);
        var job = ItemOf(context.JobDetail.Key, TenantStamps.Read(context.Trigger, context.JobDetail), trigger, data);
        try
        {
            if (jobException is not null)
            {
                var text = $"The job {job} has failed on {context.Scheduler.SchedulerInstanceId}: "
                    + jobException.GetBaseException().Message;
                var (key, _) = await FindItemAsync(name, job, cancellationToken).ConfigureAwait(false);
                await _alarms.ChangeAsync(key, text, cancellationToken).ConfigureAwait(false);
            }
            else if (context.Outcome is ExecutionOutcome.Succeeded)
            {
                await _alarms.EndAsync(name, job, cancellationToken).ConfigureAwait(false);
                if (IsManual(trigger))
                {
                    await _alarms.EndWithPrefixAsync(name, job + TriggerPart, cancellationToken).ConfigureAwait(false);
                }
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

    /// <summary>
    /// Raises the alarm for a run whose node is missing. Call it before the firing is deleted, so that another node
    /// repeats the call if this one crashes. Returns false if one of the keys has changed meanwhile.
    /// </summary>
    /// <param name="paths">The keys of the scheduler.</param>
    /// <param name="firing">The run.</param>
    /// <param name="trigger">Its trigger, without the suffix of the tenant.</param>
    /// <param name="data">The data of its trigger.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster did not answer.</exception>
    public async Task<bool> TryRaiseLostAsync(
        JobPaths paths, StoredFiring firing, TriggerKey trigger, JobDataMap data, CancellationToken cancellation)
    {
        var name = NameOf(paths.Scheduler);
        var given = new JobKey(TenantStamps.GivenName(firing.JobKey.Name, firing.Tenant), firing.JobKey.Group);
        var job = ItemOf(given, firing.Tenant, OriginOf(trigger, data), data);
        var text = $"The job {job} was not completed, because {firing.Instance} stopped or lost its connection.";
        try
        {
            var (key, revision) = await FindItemAsync(name, job, cancellation).ConfigureAwait(false);

            // Once the firing is gone, the job may have run again and ended its alarm.
            var raise = new EtcdTransaction().Put(key, text, revision)
                .Require(firing.Path, firing.ModRevision).Require(paths.OfNode(firing.NodeLease), revision: 0);
            return (await cluster.CommitAsync(raise, cancellation).ConfigureAwait(false)).IsApplied;
        }
        catch (EtcdException exception) when (!exception.IsRetryable)
        {
            // The recovery must not depend on the right to raise alarms.
            Log.AlarmFailed(logger, name, exception.Message);
            return true;
        }
    }

    /// <summary>Sets the item for triggers that no instance declares, or ends it if there is no text.</summary>
    /// <exception cref="EtcdException">The cluster did not answer.</exception>
    public async Task SetUndeclaredAsync(string? text, CancellationToken cancellation)
    {
        // The item of a job always has a dot.
        var name = NameOf(start.StoredName);
        var key = $"{new AlarmKeys(cluster.Root).ItemsOf(name)}undeclared";
        try
        {
            await _alarms.ChangeAsync(key, text, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied && text is null)
        {
            // A user who cannot raise the alarm has none to end.
        }
        catch (EtcdException exception) when (!exception.IsRetryable)
        {
            Log.AlarmFailed(logger, name, exception.Message);
        }
    }

    // Names of schedulers can have characters that names of alarms cannot.
    private static string NameOf(string scheduler) => AlarmKeys.NameOf($"jobs.{scheduler}");

    private static string ItemOf(JobKey job, Tenant? tenant, TriggerKey trigger, JobDataMap data)
    {
        var item = tenant is { IsUser: false } ? $"{job}{TenantStamps.SuffixOf(tenant)}" : $"{job}";

        // Quartz runs all inputs of a class as one job. The success of one input does not repair another.
        if (job.Group is SchedulerConstants.ScheduledJobGroup)
        {
            return $"{item} {trigger.Name}";
        }

        var work = FindHash(data) is { } hash ? $"{item} (data {hash})" : item;
        return IsManual(trigger) ? work : $"{work}{TriggerPart}{trigger})";
    }

    private static bool IsManual(TriggerKey trigger) =>
        trigger.Name.StartsWith(ManualRuns.TriggerPrefix, StringComparison.Ordinal);

    // Returns null if the application has given no data. Data can be long or secret, so an item has only its hash.
    private static string? FindHash(JobDataMap data)
    {
        var text = string.Join('\0', data.Where(entry => IsInput(entry.Key))
            .OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => $"{entry.Key}={TextOf(entry)}"));
        return text.Length == 0 ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6);
    }

    // The other entries of Quartz and Sampan, such as the trace, differ between two runs with the same input.
    private static bool IsInput(string entry) => entry switch
    {
        SchedulerConstants.JobInput => true,
        TenantStamps.TenantEntry or TenantStamps.BaggageEntry => false,
        _ => !entry.StartsWith("QRTZ_", StringComparison.Ordinal),
    };

    // An operator can give only text, so the number 7 counts as the text "7".
    private static string? TextOf(KeyValuePair<string, object?> entry) =>
        entry.Value is IEnumerable<KeyValuePair<string, string>> pairs
            ? string.Join('\0', pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            : Convert.ToString(entry.Value, CultureInfo.InvariantCulture);

    private async Task<(string Key, long Revision)> FindItemAsync(
        string name, string job, CancellationToken cancellation)
    {
        var prefix = new AlarmKeys(cluster.Root).ItemsOf(name);
        var items = await cluster.ReadAsync(EtcdRange.Prefix(prefix), cancellation).ConfigureAwait(false);
        var hasRoom = items.All.Count < ItemsMax || items.Find(prefix + job) is not null;
        var key = prefix + (hasRoom ? job : "further jobs");
        return (key, items.Find(key)?.ModRevision ?? 0);
    }
}
