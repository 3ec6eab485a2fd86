using Quartz;
using Quartz.Serialization.SystemTextJson;
using Sampan.JobHistories;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Reads and changes the jobs of all schedulers in a cluster, for administrators.</summary>
internal sealed class JobEditor(EtcdConnection connection, TimeProvider time)
{
    /// <summary>Returns all triggers, and the jobs without triggers: by scheduler, group and name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<ScheduledJob>> ReadAsync(CancellationToken cancellation) =>
        JobsOf(await ReadAllAsync(cancellation).ConfigureAwait(false));

    /// <summary>Returns the stored runs of all schedulers, the newest one first.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<List<(string Scheduler, JobRun Run)>> ReadHistoryAsync(CancellationToken cancellation) =>
        HistoryOf(await ReadAllAsync(cancellation).ConfigureAwait(false));

    /// <summary>Returns both the triggers and the runs, as they were at one moment.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<(List<ScheduledJob> Jobs, List<(string Scheduler, JobRun Run)> History)> ReadWithHistoryAsync(
        CancellationToken cancellation)
    {
        var found = await ReadAllAsync(cancellation).ConfigureAwait(false);
        return (JobsOf(found), HistoryOf(found));
    }

    /// <summary>Pauses a trigger. Returns false if it does not wait for its next time.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<bool> PauseAsync(ScheduledJob trigger, string author, CancellationToken cancellation)
    {
        var pause = new PauseInfo(Reason: null, author, time.GetUtcNow());
        return ChangeAsync(trigger, (jobs, key) => PausePlans.PauseTrigger(jobs, key, pause), cancellation);
    }

    /// <summary>Resumes a trigger. Returns false if it is not paused.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">It has changed since it was read, and is still paused.</exception>
    public Task<bool> ResumeAsync(ScheduledJob trigger, CancellationToken cancellation) =>
        ChangeAsync(trigger, (jobs, key) => Resume(jobs, key, trigger.Revision), cancellation);

    /// <summary>Deletes a trigger, and a job that is not durable with its last one. Returns whether it did.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<bool> DeleteAsync(ScheduledJob trigger, CancellationToken cancellation) =>
        ChangeAsync(trigger, SchedulePlans.DeleteTrigger, cancellation);

    private static bool Resume(JobTransaction jobs, TriggerKey key, long seenRevision)
    {
        if (jobs.Find(key) is { Status: TriggerStatus.Paused } paused && paused.ModRevision != seenRevision)
        {
            throw new JobPersistenceException(
                $"The trigger {key} was changed or paused again in the meantime, so it stays paused.");
        }

        // An undeclared trigger becomes one that fires without a declaration.
        if (jobs.Find(key) is { Status: TriggerStatus.Waiting or TriggerStatus.Paused } trigger
            && jobs.Tables.IsUndeclared(trigger))
        {
            jobs.PutNew(trigger.With(TriggerStatus.Waiting));
            return true;
        }

        return PausePlans.ResumeTrigger(jobs, key, misfires: null);
    }

    private static TriggerState StateOf(JobTables tables, StoredTrigger trigger) =>
        trigger.Status == TriggerStatus.Waiting && tables.IsUndeclared(trigger)
            ? TriggerState.Paused
            : JobQueries.StateOf(tables, trigger);

    private static List<ScheduledJob> List(string scheduler, JobTables tables, HashSet<StoredTrigger> undeclared) =>
    [
        .. tables.All<StoredTrigger>().Select(trigger => new ScheduledJob
        {
            Scheduler = scheduler,
            TriggerKey = trigger.Key,
            JobKey = trigger.JobKey,
            Revision = trigger.ModRevision,
            State = $"{StateOf(tables, trigger)}".ToLowerInvariant(),
            Tenant = tables.TenantOf(trigger),
            IsUndeclared = undeclared.Contains(trigger),
            Next = trigger.Next,
            Last = trigger.Previous,
            Running =
            [
                .. tables.FiringsOf(trigger.JobKey).Where(firing => firing.TriggerKey.Equals(trigger.Key))
                    .Select(firing => new RunningJob(firing.Instance, firing.Fired)),
            ],
        }).OrderBy(trigger => trigger.Trigger, StringComparer.Ordinal),
        .. tables.All<StoredJob>().Where(job => tables.TriggersOf(job.Key).Count == 0)
            .Select(job => new ScheduledJob
            {
                Scheduler = scheduler,
                JobKey = job.Key,
                Tenant = job.Tenant,
                Running = [],
            })
            .OrderBy(job => job.Job, StringComparer.Ordinal),
    ];

    private JobDatabase DatabaseOf(string scheduler) => new(
        connection,
        new JobPaths(connection.Root, scheduler),
        new QuartzJson(new SystemTextJsonSerializerRegistry()));

    private async Task<JobDatabase> LoadAsync(string scheduler, CancellationToken cancellation)
    {
        var jobs = DatabaseOf(scheduler);
        var found = await connection.ReadAsync(EtcdRange.Prefix(jobs.Paths.Prefix), cancellation).ConfigureAwait(false);
        jobs.Load(found.All.Values);
        return jobs;
    }

    private Task<EtcdKeys> ReadAllAsync(CancellationToken cancellation) =>
        connection.ReadAsync(EtcdRange.Prefix(JobPaths.PrefixOfAll(connection.Root)), cancellation);

    private List<ScheduledJob> JobsOf(EtcdKeys found) =>
    [
        .. found.All.Values.Where(key => JobPaths.HistoryOf(connection.Root, key.Key) is null)
            .GroupBy(key => JobPaths.SchedulerOf(connection.Root, key.Key), StringComparer.Ordinal)
            .OrderBy(keys => keys.Key, StringComparer.Ordinal)
            .SelectMany(keys =>
            {
                var jobs = DatabaseOf(keys.Key);
                jobs.Load(keys);
                return jobs.Read(tables => List(keys.Key, tables, [.. tables.Undeclared]));
            }),
    ];

    private List<(string Scheduler, JobRun Run)> HistoryOf(EtcdKeys found) =>
    [
        .. from key in found.All.Values
           let scheduler = JobPaths.HistoryOf(connection.Root, key.Key)
           where scheduler is not null
           from run in HistoryPage.Read(key).Runs
           orderby run.Started descending
           select (scheduler, run),
    ];

    private async Task<bool> ChangeAsync(
        ScheduledJob trigger, Func<JobTransaction, TriggerKey, bool> change, CancellationToken cancellation)
    {
        var jobs = await LoadAsync(trigger.Scheduler, cancellation).ConfigureAwait(false);
        var (_, isChanged) = await jobs.ChangeAsync(
            transaction => trigger.TriggerKey is { } key && change(transaction, key), isVerified: false, cancellation)
            .ConfigureAwait(false);
        return isChanged;
    }
}
