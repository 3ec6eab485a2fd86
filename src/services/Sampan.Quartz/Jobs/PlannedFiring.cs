using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>A job that starts as soon as the transaction is written.</summary>
internal sealed class PlannedFiring(StoredFiring document, StoredJob job, IJobDetail detail, IOperableTrigger trigger)
{
    /// <summary>The record of the firing.</summary>
    public StoredFiring Document => document;

    /// <summary>The job as it is stored now.</summary>
    public StoredJob Job => job;

    /// <summary>The calendar of the trigger.</summary>
    public ICalendar? Calendar { get; init; }

    /// <summary>When the trigger fired before.</summary>
    public DateTimeOffset? Previous { get; init; }

    /// <summary>The runs on this node that end now, because the trigger replaces them.</summary>
    public IReadOnlyList<string>? Superseded { get; init; }

    /// <summary>The trigger, as the scheduler sees it.</summary>
    public IOperableTrigger Trigger => trigger;

    /// <summary>What the scheduler runs. The ID of the firing is known only after the transaction.</summary>
    public TriggerFiredBundle ToBundle()
    {
        trigger.FireInstanceId = document.Id;
        trigger.Key = new(TenantStamps.GivenName(document.TriggerKey.Name, document.Tenant), trigger.Key.Group);
        trigger.JobKey = new(job.GivenName, job.Key.Group);
        return new TriggerFiredBundle
        {
            JobDetail = detail.With(trigger.JobKey, job.Tenant),
            Trigger = trigger,
            Calendar = Calendar,
            Recovering = string.Equals(
                trigger.Key.Group, SchedulerConstants.DefaultRecoveryGroup, StringComparison.Ordinal),
            FireTimeUtc = document.Fired,
            ScheduledFireTimeUtc = document.Scheduled,
            PreviousFireTimeUtc = Previous,
            NextFireTimeUtc = trigger.NextFireTimeUtc,
            SupersededFireInstanceIds = Superseded,
        };
    }

    /// <summary>Adds the suffix of the tenant again, which <see cref="ToBundle"/> has removed from the keys.</summary>
    public TriggeredJobCompleteContext WithStoredKeys(TriggeredJobCompleteContext ended)
    {
        var stored = ended.Trigger;
        if (document.Tenant is not null)
        {
            stored = (IOperableTrigger)stored.Clone();
            (stored.Key, stored.JobKey, stored.FireInstanceId) = (document.TriggerKey, job.Key, document.Id);
        }

        return new TriggeredJobCompleteContext
        {
            Trigger = stored,
            JobDetail = ended.JobDetail.With(job.Key, job.Tenant),
            Instruction = ended.Instruction,
            Outcome = ended.Outcome,
        };
    }
}
