using Microsoft.Extensions.Logging.Abstractions;
using Quartz;
using Quartz.Extensibility;
using Quartz.Impl;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <content>Adds, changes and deletes jobs, triggers and calendars.</content>
internal sealed partial class EtcdJobStore
{
    /// <inheritdoc/>
    public async ValueTask ScheduleJob(
        IJobDetail job, IOperableTrigger trigger, CancellationToken cancellationToken = default) => await ChangeAsync(
            jobs =>
            {
                SchedulePlans.AddJob(jobs, job, replace: false);
                SchedulePlans.AddTrigger(jobs, trigger, replace: false);
                RecordDeclaration(jobs, trigger.Key, DeclarationOf(trigger));
                return true;
            },
            cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask AddJob(
        IJobDetail job, AddJobOptions options = default, CancellationToken cancellationToken = default) =>
        await ChangeAsync(
            jobs =>
            {
                // A starting program must not undo what its jobs have done.
                SchedulePlans.AddJob(jobs, job, options.Replace, keepsData: _scheduler.Start.IsDeclaring);
                return true;
            },
            cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="JobBatch"/>
    public async ValueTask ScheduleJobs(
        IReadOnlyDictionary<IJobDetail, IReadOnlyCollection<IOperableTrigger>> triggersAndJobs,
        ScheduleJobOptions options = default,
        CancellationToken cancellationToken = default)
    {
        var pause = options.Paused ? PauseOf(options.PauseReason, options.PauseRequestedBy) : null;
        var batch = new JobBatch(triggersAndJobs, options.Replace, pause);
        await ReadAsync(tables => batch.Check(new JobTransaction(tables, _jobs.Paths, _jobs.Json)), cancellationToken)
            .ConfigureAwait(false);
        await batch.StoreAsync(plan => ChangeAsync(plan, cancellationToken)).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask AddTrigger(
        IOperableTrigger trigger, AddTriggerOptions options = default, CancellationToken cancellationToken = default) =>
        await ChangeAsync(
            jobs =>
            {
                var pause = options.Paused ? PauseOf(options.PauseReason, options.PauseRequestedBy) : null;
                SchedulePlans.AddTrigger(jobs, trigger, options.Replace, pause);
                RecordDeclaration(jobs, trigger.Key, DeclarationOf(trigger));
                return true;
            },
            cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask<ScheduleTriggerResult> StoreTrigger(
        IOperableTrigger trigger, TriggerConflict onConflict, CancellationToken cancellationToken = default) =>
        ChangeAsync(jobs => SchedulePlans.AddTrigger(jobs, trigger, onConflict), cancellationToken);

    /// <summary>
    /// Replaces a trigger. Each start of a program replaces its triggers; then those that an administrator has paused
    /// stay paused.
    /// </summary>
    public ValueTask<bool> ReplaceTrigger(
        TriggerKey triggerKey, IOperableTrigger trigger, CancellationToken cancellationToken = default) =>
        ChangeAsync(jobs => Replace(jobs, triggerKey, trigger), cancellationToken);

    /// <summary>
    /// Changes details of a trigger. Only Quartz can read the update, so its own store in memory applies it to a copy.
    /// </summary>
    public async ValueTask<bool> UpdateTriggerDetails(
        TriggerKey triggerKey, TriggerDetailsUpdate update, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var (before, job, calendars) = await ReadAsync(
                tables =>
                {
                    var trigger = tables.Find(triggerKey);
                    return (
                        trigger,
                        trigger is null ? null : tables.Find(trigger.JobKey),
                        tables.All<StoredCalendar>().ToList());
                },
                cancellationToken).ConfigureAwait(false);
            if (before is null || job is null)
            {
                return false;
            }

            var copy = new RAMJobStore(NullLoggerFactory.Instance, _scheduler.Signaler, _time);
            foreach (var stored in calendars)
            {
                if (TryOpen(stored.Open) is { } calendar)
                {
                    await copy.AddCalendar(stored.Name, calendar, cancellationToken: cancellationToken)
                        .ConfigureAwait(false);
                }
            }

            await copy.ScheduleJob(job.Open(_jobs.Json), before.Open(_jobs.Json), cancellationToken)
                .ConfigureAwait(false);
            await copy.UpdateTriggerDetails(triggerKey, update, cancellationToken).ConfigureAwait(false);
            var changed = await copy.GetTrigger(triggerKey, cancellationToken).ConfigureAwait(false);
            if (changed is not null && await ChangeAsync(
                jobs =>
                {
                    if (jobs.Find(triggerKey)?.ModRevision != before.ModRevision)
                    {
                        return false;
                    }

                    TenantStamps.Write(
                        changed.JobDataMap, before.Tenant, before.OpenData(jobs.Json).Text(TenantStamps.BaggageEntry));
                    jobs.Put(StoredTrigger.Create(before.Path, changed, before.Status, before.Pause, jobs.Json));
                    return true;
                },
                cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<bool> DeleteJob(JobKey jobKey, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (await ChangeAsync(jobs => SchedulePlans.DeleteJob(jobs, jobKey), cancellationToken)
                .ConfigureAwait(false) is { } isDeleted)
            {
                return isDeleted;
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<List<JobKey>> DeleteJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default)
    {
        var deleted = new List<JobKey>();
        foreach (var key in jobKeys)
        {
            if (await DeleteJob(key, cancellationToken).ConfigureAwait(false))
            {
                deleted.Add(key);
            }
        }

        return deleted;
    }

    /// <inheritdoc/>
    public async ValueTask<List<JobKey>> DeleteJobs(
        GroupMatcher<JobKey> matcher, CancellationToken cancellationToken = default) => await DeleteJobs(
            await JobsOfAsync(matcher, cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public ValueTask<bool> DeleteTrigger(TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        ChangeAsync(jobs => SchedulePlans.DeleteTrigger(jobs, triggerKey), cancellationToken);

    /// <inheritdoc/>
    public ValueTask<List<TriggerKey>> DeleteTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        ChangeEachAsync(triggerKeys, SchedulePlans.DeleteTrigger, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<List<TriggerKey>> DeleteTriggers(
        GroupMatcher<TriggerKey> matcher, CancellationToken cancellationToken = default) => await DeleteTriggers(
            await TriggersOfAsync(matcher, cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);

    /// <summary>Deletes all jobs, triggers, calendars and paused groups. Running jobs continue.</summary>
    public async ValueTask Clear(CancellationToken cancellationToken = default) => await ChangeEachAsync(
        await ReadAsync(
            tables => tables.All<StoredDocument>().Where(document => document is not (StoredNode or StoredFiring))
                .Select(document => document.Path).ToList(),
            cancellationToken).ConfigureAwait(false),
        (jobs, path) =>
        {
            if (jobs.Find<StoredDocument>(path) is { } document)
            {
                jobs.Delete(document);
            }

            return true;
        },
        cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask AddCalendar(
        string calendarName,
        ICalendar calendar,
        AddCalendarOptions options = default,
        CancellationToken cancellationToken = default)
    {
        await ChangeAsync(
            jobs =>
            {
                SchedulePlans.AddCalendar(jobs, calendarName, calendar, options.Replace);
                return true;
            },
            cancellationToken).ConfigureAwait(false);
        if (options.UpdateTriggers)
        {
            var users = await ReadAsync(
                tables => tables.All<StoredTrigger>()
                    .Where(trigger => string.Equals(trigger.CalendarName, calendarName, StringComparison.Ordinal))
                    .Select(trigger => trigger.Key).ToList(),
                cancellationToken).ConfigureAwait(false);
            await ChangeEachAsync(
                users,
                (jobs, key) => SchedulePlans.ApplyCalendar(jobs, key, calendar, _misfires.Threshold),
                cancellationToken).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public ValueTask<bool> DeleteCalendar(string calendarName, CancellationToken cancellationToken = default) =>
        ChangeAsync(jobs => SchedulePlans.DeleteCalendar(jobs, calendarName), cancellationToken);

    /// <inheritdoc cref="Declarations.TakeBack"/>
    public ValueTask<bool> TakeBackAsync(TriggerKey key, CancellationToken cancellation) =>
        ChangeAsync(jobs => Declarations.TakeBack(jobs, key), cancellation);

    private bool Replace(JobTransaction jobs, TriggerKey key, IOperableTrigger trigger)
    {
        if (jobs.Find(key) is not { } stored)
        {
            return false;
        }

        var declaration = DeclarationOf(trigger);
        if (declaration is not null)
        {
            var again = new Redeclaration(jobs, stored, _time.GetUtcNow());
            trigger = again.Continue(trigger, declaration) ?? again.Change(trigger);
        }

        SchedulePlans.ReplaceTrigger(jobs, stored, trigger, keepsPause: !_scheduler.Start.IsComplete);
        RecordDeclaration(jobs, trigger.Key, declaration);
        return true;
    }

    // Returns null unless the trigger comes from AddQuartz.
    private TriggerDeclaration? DeclarationOf(ITrigger trigger) =>
        _scheduler.Start.IsDeclaring ? TriggerDeclaration.Of(trigger, _createdAt, _jobs.Json) : null;

    private static void RecordDeclaration(JobTransaction jobs, TriggerKey key, TriggerDeclaration? declaration)
    {
        if (declaration is not null && jobs.Find(key) is { } stored)
        {
            jobs.Put(stored.DeclaredAs(declaration));
        }
    }

    private PauseInfo PauseOf(string? reason, string? requestedBy) => new(reason, requestedBy, _time.GetUtcNow());

    private ValueTask<List<JobKey>> JobsOfAsync(GroupMatcher<JobKey> matcher, CancellationToken cancellation) =>
        ReadAsync(
            tables => tables.All<StoredJob>().Select(job => job.Key).Where(matcher.IsMatch).ToList(), cancellation);

    private ValueTask<List<TriggerKey>> TriggersOfAsync(
        GroupMatcher<TriggerKey> matcher, CancellationToken cancellation) => ReadAsync(
            tables => tables.All<StoredTrigger>().Select(trigger => trigger.Key).Where(matcher.IsMatch).ToList(),
            cancellation);
}
