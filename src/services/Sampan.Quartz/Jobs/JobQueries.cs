using System.Text.Json;
using Quartz;
using Quartz.Impl.AdoJobStore;
using Sampan.JobStorage;
using Sampan.JobTenants;

namespace Sampan.Jobs;

/// <summary>Lists what is stored, a page at a time.</summary>
internal static class JobQueries
{
    /// <summary>The state of a trigger, as Quartz shows it.</summary>
    public static TriggerState StateOf(JobTables tables, StoredTrigger trigger)
    {
        if (trigger.Status != TriggerStatus.Waiting)
        {
            return trigger.Status switch
            {
                TriggerStatus.Paused => TriggerState.Paused,
                TriggerStatus.Complete => TriggerState.Complete,
                _ => TriggerState.Error,
            };
        }

        var running = tables.FiringsOf(trigger.JobKey);
        if (running.Any(firing => firing.TriggerKey.Equals(trigger.Key)))
        {
            return TriggerState.Executing;
        }

        return running.Count > 0 && tables.Find(trigger.JobKey) is { IsExclusive: true }
            ? TriggerState.Blocked
            : TriggerState.Normal;
    }

    /// <summary>Jobs, by group and name.</summary>
    public static PagedResult<JobHeader> Jobs(TenantView view, JobQuery query) => Page(
        view.Jobs
            .Where(job => (query.Group?.IsMatch(job.Key) ?? true) && (query.Name?.IsMatch(view.Shown(job.Key)) ?? true))
            .OrderBy(job => job.Key.Group, StringComparer.Ordinal).ThenBy(job => job.Key.Name, StringComparer.Ordinal),
        query,
        job => new JobHeader(
            view.Shown(job.Key),
            job.Description,
            job.TypeName,
            job.IsDurable,
            job.IsExclusive,
            job.PersistsData,
            job.RequestsRecovery));

    /// <summary>Triggers, by group and name.</summary>
    public static PagedResult<TriggerHeader> Triggers(TenantView view, TriggerQuery query) => Page(
        view.Triggers.Where(trigger => IsMatch(view, query, trigger))
            .OrderBy(trigger => trigger.Key.Group, StringComparer.Ordinal)
            .ThenBy(trigger => trigger.Key.Name, StringComparer.Ordinal),
        query,
        stored =>
        {
            // The type of the trigger may not exist in this version of the program.
            using var document = JsonDocument.Parse(stored.Value);
            var trigger = document.RootElement.GetProperty("trigger");
            return new TriggerHeader(
                view.Shown(stored.Key),
                view.Shown(stored.JobKey),
                trigger.Text("Description"),
                TypeOf(trigger.Text("TriggerType")),
                StateOf(view.Tables, stored),
                trigger.Time("StartTimeUtc") ?? DateTimeOffset.MinValue,
                trigger.Time("EndTimeUtc"),
                stored.Next,
                stored.Previous,
                stored.CalendarName,
                stored.Priority,
                stored.ExecutionGroup,
                trigger.Text("RetryPolicy"),
                trigger.TryGetProperty("RetryAttempt", out var attempt) ? attempt.GetInt32() : 0)
            {
                OverlapPolicy = stored.Overlap,
                Pause = stored.Pause,
            };
        });

    /// <summary>The groups of jobs.</summary>
    public static PagedResult<JobGroup> JobGroups(JobTables tables, JobGroupQuery query) => Page(
        GroupsOf(tables, tables.All<StoredJob>().Select(job => job.Key.Group), JobPaths.PausedJobs, query.Paused)
            .Where(group => query.Name?.IsMatch(group.Name) ?? true),
        query,
        group => new JobGroup(group.Name, group.IsPaused));

    /// <summary>The groups of triggers.</summary>
    public static PagedResult<TriggerGroup> TriggerGroups(JobTables tables, TriggerGroupQuery query) => Page(
        GroupsOf(
            tables,
            tables.All<StoredTrigger>().Select(trigger => trigger.Key.Group),
            JobPaths.PausedTriggers,
            query.Paused).Where(group => query.Name?.IsMatch(group.Name) ?? true),
        query,
        group => new TriggerGroup(group.Name, group.IsPaused));

    /// <summary>A page of a sequence.</summary>
    public static PagedResult<TResult> Page<T, TResult>(IEnumerable<T> items, PagedQuery query, Func<T, TResult> read)
    {
        var all = items.ToList();
        var page = all.Skip(query.Skip).Take(query.Take).Select(read).ToList();
        return new PagedResult<TResult>(
            page, query.Skip + page.Count < all.Count, query.IncludeTotalCount ? all.Count : null);
    }

    /// <summary>The jobs that run, by trigger and ID.</summary>
    public static PagedResult<FireInstance> Firings(TenantView view, FireInstanceQuery query) => Page(
        view.Tables.Firings.Where(firing => view.Sees(firing.Tenant) && IsMatch(view, query, firing))
            .OrderBy(firing => firing.TriggerKey.Group, StringComparer.Ordinal)
            .ThenBy(firing => firing.TriggerKey.Name, StringComparer.Ordinal)
            .ThenBy(firing => firing.Id, StringComparer.Ordinal),
        query,
        firing => new FireInstance(
            firing.Id,
            view.Shown(firing.TriggerKey),
            view.Shown(firing.JobKey),
            firing.Instance,
            FireInstanceState.Executing,
            firing.Fired,
            firing.Scheduled,
            firing.ExecutionGroup)
        {
            InterruptRequestedUtc = firing.InterruptRequested,
        });

    private static bool IsMatch(TenantView view, FireInstanceQuery query, StoredFiring firing) =>
        (query.TriggerGroup?.IsMatch(firing.TriggerKey) ?? true)
        && (query.TriggerName?.IsMatch(view.Shown(firing.TriggerKey)) ?? true)
        && (query.Job is null || view.Stored(query.Job).Equals(firing.JobKey))
        && (query.SchedulerInstanceId is null
            || string.Equals(query.SchedulerInstanceId, firing.Instance, StringComparison.Ordinal))
        && query.State is null or FireInstanceState.Executing;

    private static bool IsMatch(TenantView view, TriggerQuery query, StoredTrigger trigger) =>
        (query.Group?.IsMatch(trigger.Key) ?? true)
        && (query.Name?.IsMatch(view.Shown(trigger.Key)) ?? true)
        && (query.Job is null || view.Stored(query.Job).Equals(trigger.JobKey))
        && (query.CalendarName is null
            || string.Equals(query.CalendarName, trigger.CalendarName, StringComparison.Ordinal))
        && (query.NextFireTimeBefore is not { } before || trigger.Next < before)
        && (query.State is not { } state || state == StateOf(view.Tables, trigger));

    // The names that Quartz's database has for the types of triggers.
    private static string TypeOf(string? name) => name switch
    {
        "SimpleTrigger" => AdoConstants.TriggerTypeSimple,
        "CronTrigger" => AdoConstants.TriggerTypeCron,
        "CalendarIntervalTrigger" => AdoConstants.TriggerTypeCalendarInterval,
        "DailyTimeIntervalTrigger" => AdoConstants.TriggerTypeDailyTimeInterval,
        "RecurrenceTrigger" => AdoConstants.TriggerTypeRecurrence,
        _ => AdoConstants.TriggerTypeBlob,
    };

    // A paused group is listed even if it is empty.
    private static IEnumerable<(string Name, bool IsPaused)> GroupsOf(
        JobTables tables, IEnumerable<string> used, string kind, bool? isPaused)
    {
        var paused = tables.All<StoredPause>().Where(pause => string.Equals(pause.Kind, kind, StringComparison.Ordinal))
            .Select(pause => pause.Group).Except([JobPaths.AllGroups], StringComparer.Ordinal)
            .ToHashSet(StringComparer.Ordinal);
        var groups = isPaused == true ? paused : used.Where(group => isPaused is null || !paused.Contains(group));
        return groups.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Select(group => (group, paused.Contains(group)));
    }
}
