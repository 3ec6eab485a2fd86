using Quartz;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.Jobs;

/// <summary>A trigger with its job, or a job without triggers, as an administrator sees it.</summary>
internal sealed record ScheduledJob
{
    /// <summary>The name of the scheduler.</summary>
    public required string Scheduler { get; init; }

    /// <summary>The trigger; null for a job without triggers.</summary>
    public TriggerKey? TriggerKey { get; init; }

    /// <summary>The job.</summary>
    public required JobKey JobKey { get; init; }

    /// <summary>Group and name of the trigger, as Quartz writes them; null for a job without triggers.</summary>
    public string? Trigger => TriggerKey?.ToString();

    /// <summary>Group and name of the job.</summary>
    public string Job => $"{JobKey}";

    /// <summary>The revision of the trigger's last change.</summary>
    public long Revision { get; init; }

    /// <summary>The state of the trigger, as Quartz calls it.</summary>
    public string? State { get; init; }

    /// <summary>When it fires next.</summary>
    public DateTimeOffset? Next { get; init; }

    /// <summary>When it has fired last.</summary>
    public DateTimeOffset? Last { get; init; }

    /// <summary>The instances on which the trigger has started its job, if it still runs.</summary>
    public required IReadOnlyList<RunningJob> Running { get; init; }

    /// <summary>Whether an earlier version declared the trigger, and no running instance does.</summary>
    public bool IsUndeclared { get; init; }

    /// <summary>The tenant for which the job runs.</summary>
    public Tenant? Tenant { get; init; }

    /// <summary>Whether a text is NAME or GROUP.NAME of a key, with or without the suffix of the tenant.</summary>
    public bool IsNamed<T>(Key<T>? key, string text) => key is not null
        && new[] { key.Name, TenantStamps.GivenName(key.Name, Tenant) }
            .SelectMany(name => new[] { name, $"{key.Group}.{name}" }).Contains(text, StringComparer.Ordinal);
}
