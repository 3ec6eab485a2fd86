using System.Globalization;
using System.Security.Cryptography;
using Quartz;
using Quartz.Extensibility;
using Quartz.Serialization.SystemTextJson;
using Sampan.JobHistories;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>Reads and changes the jobs of all schedulers in a cluster, for administrators.</summary>
internal sealed class JobEditor(EtcdConnection connection, TimeProvider time)
{
    /// <summary>Returns all triggers, and the jobs without triggers: by scheduler, group and name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<IReadOnlyList<ScheduledJob>> ReadAsync(CancellationToken cancellation)
    {
        var found = await connection.ReadAsync(EtcdRange.Prefix(JobPaths.PrefixOfAll(connection.Root)), cancellation)
            .ConfigureAwait(false);
        return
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
    }

    /// <summary>Returns the stored runs of all schedulers, the newest one first.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<List<(string Scheduler, JobRun Run)>> ReadHistoryAsync(CancellationToken cancellation)
    {
        var found = await connection.ReadAsync(EtcdRange.Prefix(JobPaths.PrefixOfAll(connection.Root)), cancellation)
            .ConfigureAwait(false);
        return
        [
            .. from key in found.All.Values
               let scheduler = JobPaths.HistoryOf(connection.Root, key.Key)
               where scheduler is not null
               from run in HistoryPage.Read(key).Runs
               orderby run.Started descending
               select (scheduler, run),
        ];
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
    public Task<bool> ResumeAsync(ScheduledJob trigger, CancellationToken cancellation) =>
        ChangeAsync(trigger, Resume, cancellation);

    /// <summary>Deletes a trigger, and a job that is not durable with its last one. Returns whether it did.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public Task<bool> DeleteAsync(ScheduledJob trigger, CancellationToken cancellation) =>
        ChangeAsync(trigger, SchedulePlans.DeleteTrigger, cancellation);

    /// <summary>Adds a trigger that starts a job once, now. Returns the number of instances that can run it.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The job does not exist any more, or the data is reserved.</exception>
    public async Task<int> RunAsync(ScheduledJob job, JobDataMap data, CancellationToken cancellation)
    {
        if (data.ContainsKey(TenantStamps.TenantEntry))
        {
            throw new JobPersistenceException($"The data has {TenantStamps.TenantEntry}, which only Sampan may set.");
        }

        return await StartAsync(job, _ => data, cancellation).ConfigureAwait(false);
    }

    /// <summary>Like <see cref="RunAsync"/>, with the data and the tenant that the trigger has now.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The trigger does not exist any more.</exception>
    public Task<int> RepeatAsync(ScheduledJob trigger, CancellationToken cancellation)
    {
        return StartAsync(trigger, ReadData, cancellation);

        JobDataMap ReadData(JobTransaction jobs)
        {
            if (trigger.TriggerKey is not { } key || jobs.Find(key) is not { } stored)
            {
                throw new JobPersistenceException($"The trigger {trigger.Trigger} does not exist any more.");
            }

            return stored.OpenData(jobs.Json);
        }
    }

    // An undeclared trigger becomes one that fires without a declaration.
    private static bool Resume(JobTransaction jobs, TriggerKey key)
    {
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

    private async Task<int> StartAsync(
        ScheduledJob job, Func<JobTransaction, JobDataMap> readData, CancellationToken cancellation)
    {
        var jobs = await LoadAsync(job.Scheduler, cancellation).ConfigureAwait(false);
        var number = RandomNumberGenerator.GetInt32(int.MaxValue).ToString(CultureInfo.InvariantCulture);
        var (transaction, _) = await jobs.ChangeAsync(
            transaction =>
            {
                var groups = transaction.TriggersOf(job.JobKey).Select(trigger => trigger.ExecutionGroup)
                    .Distinct(StringComparer.Ordinal).ToList();
                var trigger = (IOperableTrigger)TriggerBuilder.Create(time).WithIdentity($"MT_{number}")
                    .ForJob(job.JobKey).UsingJobData(readData(transaction))
                    .WithExecutionGroup(groups is [var only] ? only : null).StartNow().Build();
                trigger.ComputeFirstFireTimeUtc(calendar: null);
                SchedulePlans.AddTrigger(transaction, trigger, replace: false);
                return true;
            },
            isVerified: false,
            cancellation).ConfigureAwait(false);
        return transaction.Tables.ActiveNodes.Count;
    }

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
