using System.Security.Cryptography;
using System.Text;
using Quartz;
using Quartz.Extensibility;
using Quartz.Serialization.SystemTextJson;
using Sampan.JobHistories;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.Jobs;

/// <summary>
/// Starts jobs for an administrator. A start is stored together with a record of it, because its trigger is deleted
/// after the run. So a request that is sent again starts nothing.
/// </summary>
internal sealed class ManualRuns(ClusterAccess cluster)
{
    /// <summary>The beginning of the names of the triggers of manual runs, as in Quartz's <c>TriggerJob</c>.</summary>
    public const string TriggerPrefix = "MT_";

    private static readonly TimeSpan _remembered = TimeSpan.FromHours(1);

    private EtcdConnection Connection => cluster.Connection;

    /// <summary>Returns a new ID for <see cref="RunAsync"/>.</summary>
    public static string NewActionId() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Starts a job once for each action ID, and says when it runs.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The job does not exist any more, or the data is reserved.</exception>
    public async Task<string> RunAsync(
        ScheduledJob job, JobDataMap data, string actionId, CancellationToken cancellation)
    {
        if (data.ContainsKey(TenantStamps.TenantEntry))
        {
            throw new JobPersistenceException($"The data has {TenantStamps.TenantEntry}, which only Sampan may set.");
        }

        var paths = new JobPaths(Connection.Root, job.Scheduler);
        var record = paths.OfStart(actionId);
        while (await FindAsync(record, cancellation).ConfigureAwait(false) is null)
        {
            var transaction = await BeginAsync(paths, cancellation).ConfigureAwait(false);
            AddTrigger(transaction, job.JobKey, data, actionId);
            var lease = await Connection.GrantLeaseAsync(_remembered, cancellation).ConfigureAwait(false);
            var request = transaction.ToRequest().Put(record, HistoryPage.Empty.ToJson(), revision: 0, lease);
            if ((await Connection.CommitAsync(request, cancellation).ConfigureAwait(false)).IsApplied)
            {
                return DescribeStart(job.Job, transaction);
            }
        }

        return $"{job.Job} was already started by this request.";
    }

    /// <summary>Runs a job again with the data and the tenant of a failed run, and says when it runs.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The run was already repeated, or cannot be repeated.</exception>
    public async Task<string> RepeatAsync(string scheduler, string job, string id, CancellationToken cancellation)
    {
        var paths = new JobPaths(Connection.Root, scheduler);
        while (true)
        {
            var key = await FindAsync(paths.OfHistory(HistoryPage.NumberOf(job)), cancellation).ConfigureAwait(false);
            var page = HistoryPage.Read(key);
            var runs = page.Runs.Where(one => (one.Job, one.Id) == (job, id)).ToList();
            if (key is null || runs.Count == 0)
            {
                throw new JobPersistenceException(
                    $"The history has no run {PlainText.Name(id)} of {PlainText.Name(job)}.");
            }

            // An instance that lost its connection can record a run that another instance has recorded as lost.
            if (runs.Find(one => one.RepeatedBy is not null) is { } repeated)
            {
                var user = PlainText.Name(repeated.RepeatedBy);
                throw new JobPersistenceException($"The run {id} was already repeated by {user}. Nothing was started.");
            }

            var run = runs.Find(one => one.Input is not null) ?? runs[0];
            var transaction = await BeginAsync(paths, cancellation).ConfigureAwait(false);
            AddTrigger(transaction, new(run.Name, run.Group), Restore(transaction, run, key), NewActionId());
            var marked = page.Replace(run, run with { RepeatedBy = PlainText.Name(cluster.Author) });
            var request = transaction.ToRequest().Put(key.Key, marked.ToJson(), key.ModRevision);
            if ((await Connection.CommitAsync(request, cancellation).ConfigureAwait(false)).IsApplied)
            {
                return DescribeStart(job, transaction);
            }
        }
    }

    private static string DescribeStart(string job, JobTransaction transaction) =>
        transaction.Tables.ActiveNodes.Count > 0
            ? $"{job} starts now."
            : $"{job} starts as soon as an instance of the application runs.";

    // Stores the job again if it has ended with its trigger. Returns the data for the new trigger.
    private static JobDataMap Restore(JobTransaction jobs, JobRun run, EtcdKeyValue page)
    {
        var key = new JobKey(run.Name, run.Group);
        if (run.Input is not { } input || RecordReader.ReadDocument(
            page, () => new StoredJob(jobs.Paths.Of(key), Encoding.UTF8.GetBytes(input.Job), key)) is not { } then)
        {
            throw new JobPersistenceException($"The run {run.Id} cannot be repeated: its data is not recorded.");
        }

        var data = jobs.Json.ReadData(Encoding.UTF8.GetBytes(input.Data));
        var tenant = Tenant.Parse(run.Tenant);
        TenantStamps.Write(data, tenant, data.Text(TenantStamps.BaggageEntry));
        if (jobs.Find(key) is not { } now)
        {
            // A durable job is gone only if someone has deleted it.
            jobs.Put(then.IsDurable ? throw new JobPersistenceException($"The job {key} was deleted.") : then);
        }
        else if (!then.PersistsData && then.OpenData(jobs.Json) is var earlier && now.HasOtherData(earlier, jobs.Json))
        {
            // The entries of a trigger override those of its job.
            earlier.Where(entry => !data.ContainsKey(entry.Key)).ToList().ForEach(one => data[one.Key] = one.Value);
        }

        return data;
    }

    private void AddTrigger(JobTransaction jobs, JobKey job, JobDataMap data, string actionId)
    {
        var groups = jobs.TriggersOf(job).Select(trigger => trigger.ExecutionGroup)
            .Distinct(StringComparer.Ordinal).ToList();
        var trigger = (IOperableTrigger)TriggerBuilder.Create(cluster.Time).WithIdentity(TriggerPrefix + actionId)
            .ForJob(job).UsingJobData(data).WithExecutionGroup(groups is [var only] ? only : null).StartNow().Build();
        trigger.ComputeFirstFireTimeUtc(calendar: null);
        SchedulePlans.AddTrigger(jobs, trigger, replace: true);
        jobs.Require(jobs.Paths.Of(job));
    }

    private async Task<JobTransaction> BeginAsync(JobPaths paths, CancellationToken cancellation)
    {
        var found = await Connection.ReadAsync(EtcdRange.Prefix(paths.Prefix), cancellation).ConfigureAwait(false);
        var tables = new JobTables(paths);
        tables.Reset(found.All.Values);
        return new JobTransaction(tables, paths, new QuartzJson(new SystemTextJsonSerializerRegistry()));
    }

    private async Task<EtcdKeyValue?> FindAsync(string key, CancellationToken cancellation) =>
        (await Connection.ReadAsync(EtcdRange.Key(key), cancellation).ConfigureAwait(false)).Find(key);
}
