using Quartz;
using Quartz.Extensibility;
using Sampan.Connections;
using Sampan.JobStorage;
using Sampan.Tenants;

namespace Sampan.Jobs;

/// <content>Starts and ends jobs.</content>
internal sealed partial class EtcdJobStore
{
    /// <summary>
    /// Records the due triggers as firing, in one transaction. It returns no later ones, because the store wakes the
    /// scheduler when they are due.
    /// </summary>
    public async ValueTask<TriggerAcquisitionResult> AcquireNextTriggersAndFireDue(
        TriggerAcquisitionRequest request, CancellationToken cancellationToken = default)
    {
        var lookedAt = _time.GetUtcNow();
        var fired = await _clock.IsCorrectAsync(cancellationToken).ConfigureAwait(false)
            ? await StartAsync((jobs, node) => _plans.FireDue(jobs, node, request), cancellationToken)
                .ConfigureAwait(false)
            : [];
        if (fired.Count == 0)
        {
            // Otherwise, the scheduler looks again as soon as it has started these jobs.
            _wakeUp.Update(lookedAt, _jobs.Read(_ => _plans.WaitsForTenant));
        }

        return new TriggerAcquisitionResult
        {
            Due = [.. fired.Select(firing => firing.Trigger)],
            Fired = [.. fired.Select(firing => TriggerFiredResult.Fired(firing.ToBundle()))],
            Pending = [],
        };
    }

    /// <summary>
    /// Returns the triggers that are due until a time, without a reservation: another node can still fire them first.
    /// </summary>
    public ValueTask<List<IOperableTrigger>> AcquireNextTriggers(
        TriggerAcquisitionRequest request, CancellationToken cancellationToken = default) => new(_jobs.Read(tables =>
        {
            var acquired = new List<IOperableTrigger>();
            if (_node.Find(tables) is not { } node)
            {
                return acquired;
            }

            var jobs = new JobTransaction(tables, _jobs.Paths, _jobs.Json);
            var filter = new RequestFilter(request, tables);
            var exclusive = new HashSet<JobKey>();
            var end = request.NoLaterThan;
            foreach (var trigger in tables.Waiting.Where(
                trigger => _shares.TurnOf(trigger, tables, node) <= request.NoLaterThan))
            {
                if (trigger.Next > end || acquired.Count >= request.MaxCount)
                {
                    break;
                }

                if (tables.Find(trigger.JobKey) is { } job && filter.Allows(trigger, jobs)
                    && !FiringPlans.IsHeld(jobs, job, trigger, node)
                    && OpenedTrigger.TryOpen(jobs, trigger, out _) is { } opened
                    && (!job.IsExclusive || exclusive.Add(job.Key)) && filter.TakeSlot(trigger))
                {
                    acquired.Add(opened.Trigger);
                    var now = _time.GetUtcNow();
                    end = acquired.Count > 1
                        ? end
                        : (trigger.Next > now ? trigger.Next.Value : now) + request.TimeWindow;
                }
            }

            return acquired;
        }));

    /// <summary>Does nothing, because <see cref="AcquireNextTriggers"/> reserves nothing.</summary>
    public ValueTask ReleaseAcquiredTrigger(IOperableTrigger trigger, CancellationToken cancellationToken = default) =>
        ValueTask.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask<List<TriggerFiredResult>> TriggersFired(
        IReadOnlyCollection<IOperableTrigger> triggers, CancellationToken cancellationToken = default)
    {
        var results = new List<TriggerFiredResult>();
        foreach (var trigger in triggers)
        {
            var fired = await StartAsync(
                (jobs, node) => jobs.Find(trigger.Key) is { Status: TriggerStatus.Waiting } stored
                    && stored.Next == trigger.NextFireTimeUtc && _plans.Fire(jobs, node, stored) is { } firing
                        ? [firing]
                        : [],
                cancellationToken).ConfigureAwait(false);
            if (fired is [var one])
            {
                // The scheduler ends the firing with the object that it has.
                var bundle = one.ToBundle();
                trigger.FireInstanceId = bundle.Trigger.FireInstanceId;
                results.Add(TriggerFiredResult.Fired(bundle));
            }
            else
            {
                results.Add(TriggerFiredResult.NotFired);
            }
        }

        return results;
    }

    /// <inheritdoc/>
    public ValueTask TriggeredJobComplete(
        IOperableTrigger trigger,
        IJobDetail jobDetail,
        SchedulerInstruction triggerInstructionCode,
        CancellationToken cancellationToken = default) => FiringComplete(
            new TriggeredJobCompleteContext
            {
                Trigger = trigger,
                JobDetail = jobDetail,
                Instruction = triggerInstructionCode,
            },
            cancellationToken);

    /// <summary>
    /// Records the end of a job. While the cluster does not answer, this is repeated until the session of the node is
    /// lost. Then another node has already recovered the job, or will do so.
    /// </summary>
    public async ValueTask FiringComplete(
        TriggeredJobCompleteContext context, CancellationToken cancellationToken = default)
    {
        var id = context.Trigger.FireInstanceId ?? string.Empty;
        var firing = _running.Find(id);
        if (firing is not null)
        {
            _reports.AddEnded(firing.Document, context, _time.GetUtcNow());
            context = firing.WithStoredKeys(context);
        }

        var delay = new RetryDelay(_time);
        while (true)
        {
            try
            {
                await SetJobTriggersAsync(context, firing?.Document.Tenant, cancellationToken).ConfigureAwait(false);
                await _endings.AddAsync(context).ConfigureAwait(false);
                break;
            }
            catch (JobPersistenceException exception)
            {
                Log.CompletionDelayed(
                    _scheduler.Logger, PlainText.Name($"{context.JobDetail.Key}"), PlainText.Line(exception.Message));
                if (_running.LeaseOf(id) is not { } lease || _node.IsLost(lease))
                {
                    break;
                }

                await delay.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        _running.End(id);
        await _scheduler.Signaler.SignalSchedulingChange(candidateNewNextFireTimeUtc: null, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Asks another node to end a job. Returns false if the job does not run there.</summary>
    public ValueTask<bool> RequestInterrupt(string fireInstanceId, CancellationToken cancellationToken = default) =>
        _running.LeaseOf(fireInstanceId) is not null
            ? new ValueTask<bool>(false)
            : ChangeAsync(
                jobs =>
                {
                    var firing = jobs.Tables.Firings.FirstOrDefault(
                        firing => string.Equals(firing.Id, fireInstanceId, StringComparison.Ordinal));
                    if (firing is { InterruptRequested: null })
                    {
                        jobs.Put(firing.WithInterrupt(_time.GetUtcNow()));
                    }

                    return firing is not null;
                },
                cancellationToken);

    /// <inheritdoc/>
    public ValueTask<List<string>> GetInterruptRequests(CancellationToken cancellationToken = default) =>
        new(_jobs.Read(tables => tables.Firings
            .Where(firing => firing.NodeLease == _node.Lease && firing.InterruptRequested is not null)
            .Select(firing => firing.Id).ToList()));

    // Records the ends of several jobs in one transaction, and returns how many of them fit into it.
    private async Task<int> EndAsync(IReadOnlyList<TriggeredJobCompleteContext> ended)
    {
        try
        {
            return await EndAsync(ended, keepsData: true).ConfigureAwait(false);
        }
        catch (JobPersistenceException exception) when (!JobEndings.IsTemporary(exception))
        {
            if (ended.Count == 1)
            {
                // Without this, the job would count as running for ever.
                Log.DataRefused(
                    _scheduler.Logger, PlainText.Name($"{ended[0].JobDetail.Key}"), PlainText.Line(exception.Message));
                return await EndAsync(ended, keepsData: false).ConfigureAwait(false);
            }
        }

        // The data of one job cannot be stored, or is too large together with that of others.
        return await EndAsync([ended[0]]).ConfigureAwait(false);
    }

    private ValueTask<int> EndAsync(IReadOnlyList<TriggeredJobCompleteContext> ended, bool keepsData) => ChangeAsync(
        jobs =>
        {
            var count = 0;
            for (; count < ended.Count && !jobs.IsFull; count++)
            {
                var id = ended[count].Trigger.FireInstanceId ?? string.Empty;
                if (!_running.IsInterrupted(id) || !RecoveryPlans.IsDue(jobs, ended[count], id))
                {
                    var started = keepsData ? _running.Find(id)?.Job : null;
                    var keepsTrigger = _scheduler.Start.Declared?.Contains(ended[count].Trigger.Key) == true;
                    CompletionPlans.Complete(jobs, ended[count], started, _time.GetUtcNow(), keepsTrigger);
                }
            }

            return count;
        },
        isVerified: false,
        CancellationToken.None);

    private async ValueTask<List<PlannedFiring>> StartAsync(
        Func<JobTransaction, StoredNode, List<PlannedFiring>> plan, CancellationToken cancellation)
    {
        List<PlannedFiring> firings = [];
        _running.BeginStart();
        try
        {
            firings = await ChangeAsync(
                jobs => _node.Find(jobs.Tables) is { } node ? plan(jobs, node) : [], isVerified: false, cancellation)
                .ConfigureAwait(false);
        }
        finally
        {
            _running.EndStart(firings);
            _node.Changed();
        }

        return firings;
    }

    // Some results of a job concern all of its triggers. They get their status before the job ends, so that none of
    // them fires in between. A tenant's run changes only that tenant's triggers.
    private async ValueTask SetJobTriggersAsync(
        TriggeredJobCompleteContext context, Tenant? tenant, CancellationToken cancellation)
    {
        if (context.Instruction is not (SchedulerInstruction.SetAllJobTriggersComplete
            or SchedulerInstruction.SetAllJobTriggersError))
        {
            return;
        }

        var isError = context.Instruction == SchedulerInstruction.SetAllJobTriggersError;
        await ChangeEachAsync(
            _jobs.Read(tables => tables.TriggersOf(context.JobDetail.Key)
                .Where(trigger => tenant is not { IsUser: false } || tables.TenantOf(trigger)?.Is(tenant) == true)
                .Select(trigger => trigger.Key).ToList()),
            (jobs, key) => CompletionPlans.SetStatus(
                jobs, key, isError ? TriggerStatus.Error : TriggerStatus.Complete),
            cancellation).ConfigureAwait(false);
        if (isError)
        {
            await _scheduler.Signaler.NotifySchedulerListenersTriggersInError(context.JobDetail.Key, cancellation)
                .ConfigureAwait(false);
        }
    }
}
