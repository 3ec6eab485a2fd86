using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <content>Reads from memory what this node knows about the jobs of the cluster.</content>
internal sealed partial class EtcdJobStore
{
    /// <inheritdoc/>
    public async ValueTask<IJobDetail?> GetJob(JobKey jobKey, CancellationToken cancellationToken = default) =>
        await ReadAsync(tables => tables.Find(jobKey), cancellationToken).ConfigureAwait(false) is { } job
            ? TryOpen(job.Open)
            : null;

    /// <inheritdoc/>
    public async ValueTask<List<IJobDetail>> GetJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default)
    {
        var found = await ReadAsync(
            tables => jobKeys.Distinct().Select(tables.Find).OfType<StoredJob>().ToList(), cancellationToken)
            .ConfigureAwait(false);
        return [.. found.Select(job => TryOpen(job.Open)).OfType<IJobDetail>()];
    }

    /// <inheritdoc/>
    public async ValueTask<IOperableTrigger?> GetTrigger(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        (await ReadAsync(tables => tables.Find(triggerKey), cancellationToken).ConfigureAwait(false))
            ?.Show(_jobs.Json);

    /// <inheritdoc/>
    public async ValueTask<List<IOperableTrigger>> GetTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default)
    {
        var found = await ReadAsync(
            tables => triggerKeys.Distinct().Select(tables.Find).OfType<StoredTrigger>().ToList(), cancellationToken)
            .ConfigureAwait(false);
        return [.. found.Select(trigger => trigger.Show(_jobs.Json))];
    }

    /// <inheritdoc/>
    public async ValueTask<List<IOperableTrigger>> GetTriggersForJob(
        JobKey jobKey, CancellationToken cancellationToken = default)
    {
        var found = await ReadAsync(tables => tables.TriggersOf(jobKey).ToList(), cancellationToken)
            .ConfigureAwait(false);
        return [.. found.Select(trigger => trigger.Show(_jobs.Json))];
    }

    /// <inheritdoc/>
    public async ValueTask<ICalendar?> GetCalendar(
        string calendarName, CancellationToken cancellationToken = default) =>
        await ReadAsync(tables => FindCalendar(tables, calendarName), cancellationToken)
            .ConfigureAwait(false) is { } found ? TryOpen(found.Open) : null;

    /// <inheritdoc/>
    public ValueTask<bool> Exists(JobKey jobKey, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => tables.Find(jobKey) is not null, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> Exists(TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => tables.Find(triggerKey) is not null, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> Exists(string calendarName, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => FindCalendar(tables, calendarName) is not null, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<TriggerState> GetTriggerState(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) => ReadAsync(
            tables => tables.Find(triggerKey) is { } trigger
                ? JobQueries.StateOf(tables, trigger)
                : TriggerState.None,
            cancellationToken);

    /// <inheritdoc/>
    public ValueTask<bool> ResetTriggerFromErrorState(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        ChangeAsync(jobs => PausePlans.ResetTrigger(jobs, triggerKey), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<List<TriggerKey>> ResetTriggersFromErrorState(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        ChangeEachAsync(triggerKeys, PausePlans.ResetTrigger, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<JobHeader>> QueryJobs(
        JobQuery query, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => JobQueries.Jobs(new(tables, caller: null, isExact: true), query), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<TriggerHeader>> QueryTriggers(
        TriggerQuery query, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => JobQueries.Triggers(new(tables, caller: null, isExact: true), query), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<JobGroup>> QueryJobGroups(
        JobGroupQuery query, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => JobQueries.JobGroups(tables, query), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<TriggerGroup>> QueryTriggerGroups(
        TriggerGroupQuery query, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => JobQueries.TriggerGroups(tables, query), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<string>> QueryCalendarNames(
        CalendarQuery query, CancellationToken cancellationToken = default) => ReadAsync(
            tables => JobQueries.Page(
                tables.All<StoredCalendar>().Select(calendar => calendar.Name)
                    .Where(name => query.Name?.IsMatch(name) ?? true).Order(StringComparer.Ordinal),
                query,
                name => name),
            cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<FireInstance>> QueryFireInstances(
        FireInstanceQuery query, CancellationToken cancellationToken = default) =>
        ReadAsync(tables => JobQueries.Firings(new(tables, caller: null, isExact: true), query), cancellationToken);

    /// <summary>
    /// The nodes: this one first. They have no times of a check-in: the cluster deletes a node with its session.
    /// </summary>
    public ValueTask<List<ClusterNode>> QueryClusterNodes(CancellationToken cancellationToken = default)
    {
        var lease = _node.Lease;
        return ReadAsync<List<ClusterNode>>(
            tables =>
            [
                NodeOf(_node.Instance, isCurrent: true),
                .. tables.All<StoredNode>().Where(node => node.Lease != lease).Select(node => node.Instance)
                    .Order(StringComparer.Ordinal).Select(instance => NodeOf(instance, isCurrent: false)),
            ],
            cancellationToken);
    }

    private static ClusterNode NodeOf(string instance, bool isCurrent) =>
        new(instance, LastCheckInUtc: null, CheckInInterval: null, ClusterNodeState.Alive, isCurrent);

    // A job or calendar that this version of the program cannot read does not exist for it.
    private T? TryOpen<T>(Func<QuartzJson, T> open)
        where T : class
    {
        try
        {
            return open(_jobs.Json);
        }
        catch (JobPersistenceException)
        {
            return null;
        }
    }

    private StoredCalendar? FindCalendar(JobTables tables, string name) =>
        tables.Find(_jobs.Paths.OfCalendar(name)) as StoredCalendar;
}
