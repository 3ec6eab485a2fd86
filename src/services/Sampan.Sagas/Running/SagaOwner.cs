using Sampan.Plan;
using Sampan.Records;
using Sampan.Transactional;

namespace Sampan.Running;

/// <summary>
/// Runs one saga while its claim lasts. It writes the next position before it calls the next step, so that another
/// instance can continue at any time. Whenever the saga must wait, the owner gives up its claim.
/// </summary>
/// <param name="context">What all sagas with this name share.</param>
/// <param name="claim">The claim.</param>
/// <param name="ending">No further call begins.</param>
/// <param name="lost">The call in progress is canceled too.</param>
internal sealed class SagaOwner(SagaContext context, SagaClaim claim, CancellationToken ending, CancellationToken lost)
{
    // The wait whose rows this owner has closed.
    private string? _closed;

    private DateTimeOffset Now => context.Clock.Now;

    /// <summary>Runs until the saga has finished or waits, or until the claim is lost.</summary>
    public async Task RunAsync()
    {
        while (claim.IsHeld)
        {
            lost.ThrowIfCancellationRequested();
            await ContinueAsync(claim.Record).ConfigureAwait(false);
        }
    }

    // A write fails if a signal or a request has arrived. The next round then decides again.
    private Task ContinueAsync(SagaRecord record) => record switch
    {
        _ when ending.IsCancellationRequested => TryWriteAsync(record.Release(Now)),
        { Cancel: not null, Paused: false } => TryWriteAsync(RequestPlan.Cancel(record, Now)),
        { Request: { } request } => FollowAsync(record, request),
        { Paused: true } => TryWriteAsync(record.Release(due: null)),
        _ when string.Equals(record.Disputed, record.Call, StringComparison.Ordinal) =>
            TryWriteAsync(record.Release(due: null)),
        { Unverified: true } => VerifyAsync(record),
        { WaitingFor: not null } => WaitAsync(record),
        _ => CallAsync(record),
    };

    private async Task FollowAsync(SagaRecord record, SagaRequest request)
    {
        var next = RequestPlan.Follow(
            record, request, context.Calls.RefusesUndoneSteps, one => context.FindObstacle(one) is null, Now);
        if (await TryWriteAsync(next).ConfigureAwait(false) && next.Operator is { Refused: true })
        {
            Log.RequestRefused(
                context.Logger, PlainText.Name(request.By), request.Command, context.Keys.Name, claim.Saga.Id);
        }
    }

    private async Task CallAsync(SagaRecord record)
    {
        var plan = PlanOf(record);
        var outcome = await CallStepAsync(record, plan).ConfigureAwait(false);
        if (outcome is { Result: CallResult.NotDue, Wait: var wait })
        {
            // The call has not seen a signal that has arrived meanwhile.
            if (claim.Record.Signals?.Count == record.Signals?.Count && claim.Record.Request is null)
            {
                await TryWriteAsync(claim.Record.Release(Now + wait)).ConfigureAwait(false);
            }

            return;
        }

        await StoreAsync(outcome, (current, known) => plan.After(current, known, Now)).ConfigureAwait(false);
    }

    // Calls a finished step again, because the saga may have been undone after the backup.
    private async Task VerifyAsync(SagaRecord record)
    {
        if (RestoredPlan.FindDoubt(record, Now) is { } doubt)
        {
            await TryWriteAsync(SagaMoves.Hold(record, doubt)).ConfigureAwait(false);
            return;
        }

        var plan = PlanOf(record);
        var step = RestoredPlan.FindStepToVerify(record).GetValueOrDefault();
        var outcome = await CallStepAsync(record with { Position = step }, plan).ConfigureAwait(false);
        await StoreAsync(
            outcome is { } answered ? answered with { Value = null } : null,
            (current, known) => plan.AfterVerification(current, step, known, Now)).ConfigureAwait(false);
    }

    private Task WaitAsync(SagaRecord record)
    {
        // A later version can have sent the signal after the claim.
        if (record.Signal?.Value is not null && context.FindObstacle(record) is not null)
        {
            return TryWriteAsync(record.Release(Now));
        }

        var decision = WaitRules.Decide(record, Now);
        return decision switch
        {
            WaitRules.Decision.Sleep => TryWriteAsync(record.Release(WaitRules.EndOf(record))),
            WaitRules.Decision.TimeOut when context.Waits is { } rows
                && !string.Equals(_closed, record.Call, StringComparison.Ordinal) => CompeteAsync(record, rows),
            _ => TryWriteAsync(WaitRules.After(record, decision, Now)),
        };
    }

    // A transaction can have committed the signal in time, although its outbox has not delivered it yet.
    private async Task CompeteAsync(SagaRecord record, ISagaWaits rows)
    {
        SagaSignal? signal = null;
        var outcome = await claim.CallAsync(TimeOutAsync, SagaContext.DefaultCallLimit, lost).ConfigureAwait(false);
        if (outcome is not { } known
            || claim.Record is { Signal: not null } or { Request: not null } or { Cancel: not null })
        {
            return;
        }

        if (known.Result != CallResult.Done)
        {
            var error = known with { Reason = $"the database cannot tell whether a signal was sent: {known.Reason}" };
            await TryWriteAsync(RetryRules.After(claim.Record, error, delays: null, deadline: null, Now))
                .ConfigureAwait(false);
        }
        else if (signal is not null && ChangeRules.FindMistake(claim.Record, record.Call, signal) is null)
        {
            await TryWriteAsync(claim.Record.With(record.Call, signal with { Uuid = record.Uuid }))
                .ConfigureAwait(false);
        }
        else
        {
            _closed = record.Call;
        }

        async Task<CallOutcome> TimeOutAsync(CancellationToken stop)
        {
            var closing = rows.TimeOutAsync(claim.Saga, stop);
            if (await Failures.OfAsync(closing).ConfigureAwait(false) is { } failure)
            {
                return new CallOutcome(CallResult.Unknown, failure.Message);
            }

            signal = await closing.ConfigureAwait(false);
            return new CallOutcome(CallResult.Done, string.Empty);
        }
    }

    private CallPlan PlanOf(SagaRecord record) => new(
        context.Calls.TimeLimitOf(record) ?? context.TimeLimit,
        context.Calls.RetryDelaysOf(record),
        context.Calls.DoubtsRefusedRetries);

    private Task<CallOutcome?> CallStepAsync(SagaRecord record, CallPlan plan)
    {
        var saga = claim.Saga with { Record = record };
        var limit = plan.Shorten(context.Calls.CallLimitOf(record) ?? SagaContext.DefaultCallLimit, record);
        return claim.CallAsync(stop => context.Calls.CallAsync(saga, SagaPosition.Of(record), stop), limit, lost);
    }

    // The outcome of a call still holds if a signal or a request has changed the record meanwhile.
    private async Task StoreAsync(CallOutcome? outcome, Func<SagaRecord, CallOutcome, SagaRecord> apply)
    {
        var isWritten = false;
        while (!isWritten && claim.IsHeld)
        {
            var record = claim.Record;
            var next = outcome is { } known && !RequestPlan.OverridesCall(record)
                ? apply(record, known)
                : record.With(outcome?.Value) with { MayHaveRun = true };
            isWritten = await TryWriteAsync(next).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryWriteAsync(SagaRecord next)
    {
        if (next is { Request: not null } or { Cancel: not null, Paused: false })
        {
            next = ChangeRules.Wake(next, Now);
        }

        var before = claim.Record;
        if (!await claim.TryWriteAsync(next, lost).ConfigureAwait(false))
        {
            return false;
        }

        Report(before, next);
        if (before.ShownState == SagaState.Running && next.ShownState is SagaState.Undoing or SagaState.Undone)
        {
            await CloseWaitsAsync(before).ConfigureAwait(false);
        }

        return true;
    }

    // An undo does not depend on these databases. If they fail, a later signal raises an alarm instead of failing.
    private async Task CloseWaitsAsync(SagaRecord before)
    {
        var steps = before.Steps.Skip(before.Position).Where(step => step.TakesSignal).Select(step => step.Name)
            .Where(step => !string.Equals(step, _closed, StringComparison.Ordinal))
            .Union(before.TimedOut ?? [], StringComparer.Ordinal)
            .ToList();
        if (steps.Count > 0 && context.Waits is { } rows)
        {
            using var late = new CancellationTokenSource(context.Environment.ClaimTime / 3, context.Time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(late.Token, lost);
            await Failures.OfAsync(rows.CloseAsync(claim.Saga, steps, stop.Token).WaitAsync(stop.Token))
                .ConfigureAwait(false);
        }
    }

    private void Report(SagaRecord before, SagaRecord next)
    {
        var name = context.Keys.Name;
        var id = claim.Saga.Id;
        if (before.State == SagaState.Running && next.State == SagaState.Undoing)
        {
            Log.Undoing(context.Logger, name, id, PlainText.Line(next.Reason));
        }

        if (before.Error is null && SagaAlarms.Find(context.Keys, id, next) is { } alarm)
        {
            Log.AlarmBegan(context.Logger, name, id, alarm.Name, PlainText.Line(next.Error));
        }

        if (next.EndedAt is { } end)
        {
            context.Environment.Metrics?.Ended(name, next.State, end - next.At);
        }
    }
}
