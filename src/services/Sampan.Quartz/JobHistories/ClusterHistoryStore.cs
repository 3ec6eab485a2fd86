using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Quartz;
using Quartz.Extensibility;
using Sampan.Jobs;

namespace Sampan.JobHistories;

/// <summary>
/// Quartz's history in the memory of an instance, whose statuses of jobs also know the successes of other instances.
/// Otherwise, <c>RequireSuccessWithin</c> would report a job as late on each instance that has not run it. Any thread.
/// </summary>
internal sealed class ClusterHistoryStore(IExecutionHistoryStore local) : IExecutionHistoryStore
{
    private readonly ConcurrentDictionary<string, JobHistory> _schedulers = new(StringComparer.Ordinal);

    /// <summary>Takes the place of Quartz's own store, but not of one that the application has registered.</summary>
    public static void AddTo(IServiceCollection services)
    {
        // The type of Quartz's store is not public.
        var own = new ServiceCollection().AddQuartzExecutionHistory().Last(IsStore).ImplementationType
            ?? throw new InvalidOperationException("Quartz has registered its history in an unknown way.");
        services.TryAddSingleton(provider =>
            new ClusterHistoryStore((IExecutionHistoryStore)ActivatorUtilities.CreateInstance(provider, own)));
        if (services.LastOrDefault(IsStore) is not { } present || present.ImplementationType == own)
        {
            services.Replace(ServiceDescriptor.Singleton<IExecutionHistoryStore>(
                provider => provider.GetRequiredService<ClusterHistoryStore>()));
        }

        static bool IsStore(ServiceDescriptor one) =>
            one.ServiceType == typeof(IExecutionHistoryStore) && !one.IsKeyedService;
    }

    /// <summary>Adds the history that all instances of a scheduler share.</summary>
    public void Add(string scheduler, JobHistory history) => _schedulers[scheduler] = history;

    /// <inheritdoc/>
    public async ValueTask<PagedResult<JobRunStatus>> QueryJobRunStatuses(
        JobRunStatusQuery query, CancellationToken cancellationToken = default)
    {
        if (query.Jobs is { Count: 0 } || !_schedulers.TryGetValue(query.SchedulerName, out var history))
        {
            return await local.QueryJobRunStatuses(query, cancellationToken).ConfigureAwait(false);
        }

        var all = query with { Skip = 0, Take = PagedQuery.All, Failing = null };
        var statuses = (await local.QueryJobRunStatuses(all, cancellationToken).ConfigureAwait(false)).Items
            .ToDictionary(status => status.Job);
        foreach (var run in await history.ReadAsync(query.Jobs, cancellationToken).ConfigureAwait(false))
        {
            var job = new JobKey(run.Name, run.Group);
            if (run.HasSucceeded && query.Jobs?.Contains(job) != false)
            {
                statuses[job] = WithSuccess(statuses.GetValueOrDefault(job), query.SchedulerName, job, run);
            }
        }

        return JobQueries.Page(
            statuses.Values.Where(status => query.Failing is null || query.Failing == status.ConsecutiveFailures > 0)
                .OrderBy(status => status.Job.Group, StringComparer.Ordinal)
                .ThenBy(status => status.Job.Name, StringComparer.Ordinal),
            query,
            status => status);
    }

    /// <inheritdoc/>
    public ValueTask AddExecution(ExecutionHistoryEntry entry, CancellationToken cancellationToken = default) =>
        local.AddExecution(entry, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<ExecutionHistoryEntry>> QueryExecutions(
        ExecutionHistoryQuery query, CancellationToken cancellationToken = default) =>
        local.QueryExecutions(query, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ExecutionHistoryEntry?> GetExecution(
        string schedulerName, string entryId, CancellationToken cancellationToken = default) =>
        local.GetExecution(schedulerName, entryId, cancellationToken);

    /// <inheritdoc/>
    public ValueTask AddMisfire(MisfireHistoryEntry entry, CancellationToken cancellationToken = default) =>
        local.AddMisfire(entry, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<MisfireHistoryEntry>> QueryMisfires(
        MisfireHistoryQuery query, CancellationToken cancellationToken = default) =>
        local.QueryMisfires(query, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<int> CountMisfires(
        string schedulerName, DateTimeOffset since, CancellationToken cancellationToken = default) =>
        local.CountMisfires(schedulerName, since, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<PagedResult<TriggerRunStatus>> QueryTriggerRunStatuses(
        TriggerRunStatusQuery query, CancellationToken cancellationToken = default) =>
        local.QueryTriggerRunStatuses(query, cancellationToken);

    // The counts remain those of this instance.
    private static JobRunStatus WithSuccess(JobRunStatus? status, string scheduler, JobKey job, JobRun run)
    {
        if (status?.LastSucceededAtUtc >= run.Started)
        {
            return status;
        }

        if (status?.LastFiredAtUtc > run.Started)
        {
            return status with { LastSucceededAtUtc = run.Started };
        }

        return new JobRunStatus(scheduler, job, run.Started, JobRunResult.Succeeded)
        {
            LastDuration = TimeSpan.FromMilliseconds(run.Milliseconds ?? 0),
            LastSchedulerInstanceId = run.Instance,
            LastSucceededAtUtc = run.Started,
            LastFailedAtUtc = status?.LastFailedAtUtc,
            LastFailureMessage = status?.LastFailureMessage,
            RunCount = status?.RunCount ?? 0,
            FailureCount = status?.FailureCount ?? 0,
            FirstFiredAtUtc = status?.FirstFiredAtUtc ?? run.Started,
        };
    }
}
