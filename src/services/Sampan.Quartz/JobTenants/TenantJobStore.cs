using Quartz;
using Quartz.Extensibility;
using Quartz.Impl;
using Sampan.Jobs;
using Sampan.JobStorage;

namespace Sampan.JobTenants;

/// <summary>
/// Gives each caller its <see cref="TenantView"/> of the store. Calendars and paused groups belong to the scheduler.
/// </summary>
internal sealed partial class TenantJobStore : DelegatingJobStore, IDisposable
{
    private readonly EtcdJobStore _store;
    private readonly SchedulerServices _scheduler;

    /// <summary>Wraps a store, and disposes of it later.</summary>
    public TenantJobStore(EtcdJobStore store, SchedulerServices scheduler)
        : base(store) => (_store, _scheduler) = (store, scheduler);

    /// <inheritdoc/>
    public void Dispose() => _store.Dispose();

    /// <inheritdoc/>
    public override ValueTask<TriggerAcquisitionResult> AcquireNextTriggersAndFireDue(
        TriggerAcquisitionRequest request, CancellationToken cancellationToken = default) =>
        _store.AcquireNextTriggersAndFireDue(request, cancellationToken);

    /// <inheritdoc/>
    public override async ValueTask ScheduleJob(
        IJobDetail job, IOperableTrigger trigger, CancellationToken cancellationToken = default)
    {
        (job, trigger) = await ViewAsync(view => (view.Stored(job), view.Stored(trigger)), cancellationToken)
            .ConfigureAwait(false);
        await _store.ScheduleJob(job, trigger, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override async ValueTask AddJob(
        IJobDetail job, AddJobOptions options = default, CancellationToken cancellationToken = default)
    {
        var stored = await ViewAsync(view => view.Stored(job), cancellationToken).ConfigureAwait(false);
        await _store.AddJob(stored, options, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override async ValueTask AddTrigger(
        IOperableTrigger trigger, AddTriggerOptions options = default, CancellationToken cancellationToken = default)
    {
        var stored = await ViewAsync(view => view.Stored(trigger), cancellationToken).ConfigureAwait(false);
        await _store.AddTrigger(stored, options, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override async ValueTask ScheduleJobs(
        IReadOnlyDictionary<IJobDetail, IReadOnlyCollection<IOperableTrigger>> triggersAndJobs,
        ScheduleJobOptions options = default,
        CancellationToken cancellationToken = default)
    {
        var stored = await ViewAsync(
            view => triggersAndJobs.ToDictionary(
                job => view.Stored(job.Key),
                IReadOnlyCollection<IOperableTrigger> (job) => [.. job.Value.Select(trigger => view.Stored(trigger))]),
            cancellationToken).ConfigureAwait(false);
        await _store.ScheduleJobs(stored, options, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override ValueTask<bool> ReplaceTrigger(
        TriggerKey triggerKey, IOperableTrigger trigger, CancellationToken cancellationToken = default) => CallAsync(
            view => (Old: view.Stored(triggerKey), New: view.Stored(trigger, view.Stored(triggerKey))),
            (stored, stop) => _store.ReplaceTrigger(stored.Old, stored.New, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<JobKey>> DeleteJobs(
        GroupMatcher<JobKey> matcher, CancellationToken cancellationToken = default) => CallAsync(
            view => view.Jobs.Select(job => view.Shown(job.Key)).Where(matcher.IsMatch).ToList(),
            DeleteJobs,
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> DeleteTriggers(
        GroupMatcher<TriggerKey> matcher, CancellationToken cancellationToken = default) => CallAsync(
            view => view.Triggers.Select(trigger => view.Shown(trigger.Key)).Where(matcher.IsMatch).ToList(),
            DeleteTriggers,
            cancellationToken);

    /// <summary>A tenant deletes only its own jobs and triggers.</summary>
    public override async ValueTask Clear(CancellationToken cancellationToken = default)
    {
        var (owner, triggers, jobs) = await ViewAsync(
            view => (
                view.Owner,
                view.Triggers.Where(trigger => trigger.Tenant is not null).Select(trigger => trigger.Key).ToList(),
                view.Jobs.Where(job => job.Tenant is not null).Select(job => job.Key).ToList()),
            cancellationToken).ConfigureAwait(false);
        if (owner is null)
        {
            await _store.Clear(cancellationToken).ConfigureAwait(false);
            return;
        }

        await _store.DeleteTriggers(triggers, cancellationToken).ConfigureAwait(false);
        await _store.DeleteJobs(jobs, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public override async ValueTask<IJobDetail?> GetJob(JobKey jobKey, CancellationToken cancellationToken = default) =>
        (await GetJobs([jobKey], cancellationToken).ConfigureAwait(false)).FirstOrDefault();

    /// <inheritdoc/>
    public override async ValueTask<List<IJobDetail>> GetJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default)
    {
        var given = await ViewAsync(view => jobKeys.ToLookup(view.Stored), cancellationToken).ConfigureAwait(false);
        var jobs = await _store.GetJobs([.. given.Select(keys => keys.Key)], cancellationToken).ConfigureAwait(false);
        return [.. jobs.Select(job => job.With(given[job.Key].First(), tenant: null))];
    }

    /// <summary>Quartz calls this for each declared trigger, even if it then keeps the stored trigger.</summary>
    public override async ValueTask<IOperableTrigger?> GetTrigger(
        TriggerKey triggerKey, CancellationToken cancellationToken = default)
    {
        if (_scheduler.Start.MaybeDeclare(triggerKey) && await _store.ReadAsync(
            tables => tables.Find(triggerKey) is { IsTakenOver: true }, cancellationToken).ConfigureAwait(false))
        {
            await _store.TakeBackAsync(triggerKey, cancellationToken).ConfigureAwait(false);
        }

        return (await GetTriggers([triggerKey], cancellationToken).ConfigureAwait(false)).FirstOrDefault();
    }

    /// <inheritdoc/>
    public override ValueTask<List<IOperableTrigger>> GetTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) => ShowAsync(
            view => triggerKeys.Select(view.Stored).Distinct().Select(view.Tables.Find).OfType<StoredTrigger>(),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<IOperableTrigger>> GetTriggersForJob(
        JobKey jobKey, CancellationToken cancellationToken = default) => ShowAsync(
            view => view.Tables.TriggersOf(view.Stored(jobKey)).Where(trigger => view.Sees(trigger.Tenant)),
            cancellationToken);

    private async ValueTask<List<IOperableTrigger>> ShowAsync(
        Func<TenantView, IEnumerable<StoredTrigger>> find, CancellationToken cancellation)
    {
        var found = await ViewAsync(
            view => find(view).Select(one => (Stored: one, Keys: (view.Shown(one.Key), view.Shown(one.JobKey))))
                .ToList(),
            cancellation).ConfigureAwait(false);
        return found.ConvertAll(one =>
        {
            var trigger = one.Stored.Show(_scheduler.Json);
            (trigger.Key, trigger.JobKey) = one.Keys;
            return trigger;
        });
    }

    // The jobs of AddQuartz are shared, even if a tenant's request is the first to ask for the scheduler.
    private ValueTask<T> ViewAsync<T>(Func<TenantView, T> read, CancellationToken cancellation)
    {
        var isDeclaring = _scheduler.Start.IsDeclaring;
        var caller = isDeclaring ? null : _scheduler.Tenants.Find();
        return _store.ReadAsync(tables => read(new TenantView(tables, caller, isDeclaring)), cancellation);
    }

    private async ValueTask<TResult> CallAsync<T, TResult>(
        Func<TenantView, T> translate,
        Func<T, CancellationToken, ValueTask<TResult>> call,
        CancellationToken cancellation) =>
        await call(await ViewAsync(translate, cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    private async ValueTask<List<TKey>> EachAsync<TKey>(
        IReadOnlyCollection<TKey> keys,
        Func<TenantView, Func<TKey, TKey>> translate,
        Func<IReadOnlyCollection<TKey>, CancellationToken, ValueTask<List<TKey>>> call,
        CancellationToken cancellation)
    {
        var given = await ViewAsync(view => keys.ToLookup(translate(view)), cancellation).ConfigureAwait(false);
        var changed = await call([.. given.Select(same => same.Key)], cancellation).ConfigureAwait(false);
        return changed.ConvertAll(key => given[key].First());
    }
}
