using Microsoft.Extensions.Logging;
using Quartz;
using Quartz.Extensibility;
using Quartz.Impl.Triggers;
using Sampan.JobStorage;
using Sampan.JobTenants;

namespace Sampan.Jobs;

/// <summary>Decides which due triggers fire now on this node, and records it in a transaction.</summary>
internal sealed class FiringPlans(
    Misfires misfires, TriggerShares shares, TenantAdmission tenants, TimeProvider time, ILogger logger)
{
    /// <summary>The most jobs that start with one transaction. They only start when it is written.</summary>
    public const int BatchMax = 20;

    // Guarded by the lock of the database, which calls the plans.
    private long _lastNumber;

    /// <summary>The triggers that this node leaves to the others.</summary>
    public LeftTriggers Left { get; } = new(time, logger);

    /// <inheritdoc cref="TenantAdmission.IsWaiting"/>
    public bool WaitsForTenant => tenants.IsWaiting;

    /// <summary>Fires the due triggers that are for this node, up to the limit of the request.</summary>
    public List<PlannedFiring> FireDue(JobTransaction jobs, StoredNode node, TriggerAcquisitionRequest request)
    {
        var now = time.GetUtcNow();
        var filter = new RequestFilter(request, jobs.Tables);
        var firings = new List<PlannedFiring>();
        tenants.Reset();
        foreach (var trigger in shares.DueFor(node, jobs.Tables, now))
        {
            if (jobs.IsFull || firings.Count >= Math.Min(request.MaxCount, BatchMax))
            {
                return firings;
            }

            if (filter.Allows(trigger, jobs) && TryFire(jobs, node, trigger, filter) is { } firing)
            {
                firings.Add(firing);
            }
        }

        tenants.Complete();
        return firings;
    }

    /// <summary>
    /// Fires a trigger, if it is due and its job can run here. Otherwise it may get a new time.
    /// </summary>
    public PlannedFiring? Fire(JobTransaction jobs, StoredNode node, StoredTrigger stored, RequestFilter? filter = null)
    {
        if (jobs.Find(stored.JobKey) is not { } job || IsHeld(jobs, job, stored, node)
            || ((stored.Tenant ?? job.Tenant) is { } tenant && !tenants.Admits(tenant, jobs, node))
            || TryOpen(jobs, job, stored) is not var (opened, detail))
        {
            return null;
        }

        var scheduled = stored.Next;
        var trigger = misfires.IsLate(stored) ? Misfires.Apply(jobs, stored, opened) : opened.Trigger;
        if (trigger is null)
        {
            return null;
        }

        if (trigger.NextFireTimeUtc > time.GetUtcNow())
        {
            Put(jobs, stored, trigger);
            return null;
        }

        var calendar = opened.Calendar;
        var running = jobs.Tables.FiringsOf(job.Key).Where(firing => firing.TriggerKey.Equals(stored.Key)).ToList();
        if (stored.Overlap == OverlapPolicy.Skip && running.Count > 0)
        {
            var skipped = trigger.Clone();
            trigger.Triggered(calendar);
            Put(jobs, stored, trigger);
            jobs.Notifications.Add(signaler => signaler.NotifyTriggerListenersSkipped(skipped));
            return null;
        }

        if (filter?.TakeSlot(stored) == false)
        {
            return null;
        }

        var document = StoredFiring.Create(
            jobs.Paths,
            node,
            stored,
            job,
            new FiringTimes(++_lastNumber, time.GetUtcNow(), scheduled));
        if (jobs.Find<UnreadableDocument>(document.Path) is not null)
        {
            // The job runs on a node with a later release.
            return null;
        }

        var previous = trigger.PreviousFireTimeUtc;
        Advance(jobs, stored, trigger, calendar);
        jobs.Put(document);
        jobs.Require(node.Path);
        return new PlannedFiring(document, job, detail, trigger)
        {
            Calendar = calendar,
            Previous = previous,
            Superseded = stored.Overlap == OverlapPolicy.CancelPrevious && running.Count > 0
                ? [.. running.Select(firing => firing.Id)]
                : null,
        };
    }

    /// <summary>Whether the trigger has to wait until a running job ends, or an instance declares it.</summary>
    public static bool IsHeld(JobTransaction jobs, StoredJob job, StoredTrigger trigger, StoredNode node) =>
        (job.IsExclusive && jobs.IsRunning(job.Key)) || IsHeld(jobs.Tables, job, trigger, node);

    /// <summary>Whether the trigger has to wait until a running job ends, or an instance declares it.</summary>
    public static bool IsHeld(JobTables tables, StoredJob job, StoredTrigger trigger, StoredNode node)
    {
        if (tables.IsUndeclared(trigger))
        {
            return true;
        }

        var running = tables.FiringsOf(job.Key);
        return running.Count > 0 && (job.IsExclusive || running.Any(firing => firing.TriggerKey.Equals(trigger.Key)
            && (trigger.StartsAfterEnd || trigger.Overlap == OverlapPolicy.BufferOne
                || (trigger.Overlap == OverlapPolicy.CancelPrevious && firing.NodeLease != node.Lease))));
    }

    // A trigger or a calendar of the program can throw any exception. This must not stop the other triggers.
    private PlannedFiring? TryFire(
        JobTransaction jobs, StoredNode node, StoredTrigger trigger, RequestFilter filter)
    {
        try
        {
            return Fire(jobs, node, trigger, filter);
        }
        catch (Exception exception)
        {
            Fail(jobs, trigger, exception.Message);
            return null;
        }
    }

    private void Fail(JobTransaction jobs, StoredTrigger trigger, string reason)
    {
        jobs.Put(trigger.With(TriggerStatus.Error));
        jobs.Notifications.Add(signaler =>
        {
            Log.TriggerFailed(logger, PlainText.Name($"{trigger.Key}"), PlainText.Line(reason));
            return signaler.NotifySchedulerListenersTriggerInError(trigger.Key);
        });
    }

    private static void Put(JobTransaction jobs, StoredTrigger stored, IOperableTrigger trigger) =>
        jobs.Put(StoredTrigger.Create(stored.Path, trigger, TriggerStatus.Waiting, pause: null, jobs.Json));

    // Stores the trigger with its next time. A retry does not count as a run, and the run after it is no retry.
    private static void Advance(
        JobTransaction jobs, StoredTrigger stored, IOperableTrigger trigger, ICalendar? calendar)
    {
        var attempt = trigger.RetryAttempt;
        if (attempt > 0 && trigger is TriggerBase retried)
        {
            retried.RetryFired(calendar);
        }
        else
        {
            trigger.Triggered(calendar);
        }

        trigger.RetryAttempt = 0;
        Put(jobs, stored, trigger);
        trigger.RetryAttempt = attempt;
    }

    // During an update, some nodes do not have the types of the new version yet. They leave its triggers to the others.
    private (OpenedTrigger Trigger, IJobDetail Job)? TryOpen(JobTransaction jobs, StoredJob job, StoredTrigger trigger)
    {
        var calendar = trigger.CalendarName is { } name
            ? jobs.Find<StoredCalendar>(jobs.Paths.OfCalendar(name))
            : null;
        if (Left.Contains(trigger, job, calendar))
        {
            return null;
        }

        var detail = job.TryOpen(jobs.Json, out var problem);
        var opened = problem is null ? OpenedTrigger.TryOpen(jobs, trigger, out problem) : null;
        if (opened is null || detail is null)
        {
            Left.Add(trigger, job, calendar, problem ?? string.Empty);
            return null;
        }

        Left.Remove(trigger);
        return (opened, detail);
    }
}
