using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Carries out the request of an operator, or the cancellation by an application.</summary>
internal static class RequestPlan
{
    /// <summary>
    /// Whether the saga was told that it is undone, so that the answer of a call in progress must not let it continue.
    /// </summary>
    public static bool OverridesCall(SagaRecord record) => record.State == SagaState.Running
        && (record.Cancel is not null || record.Request is { Action: SagaAction.Undo, NoEffect: false });

    /// <summary>Returns the record after its cancellation.</summary>
    public static SagaRecord Cancel(SagaRecord record, DateTimeOffset now)
    {
        var taken = record with { Cancel = null, Unverified = false };
        return FindUndo(taken, hasNoEffect: false) is { } undo
            ? SagaMoves.Move(taken, undo, $"canceled: {record.Cancel}", now)
            : record with { Cancel = null };
    }

    /// <summary>Returns the record after a request.</summary>
    /// <param name="stored">The record.</param>
    /// <param name="request">Its request.</param>
    /// <param name="verifies">Whether the services refuse a step that was undone.</param>
    /// <param name="canRead">Returns whether this version reads all results of a record.</param>
    /// <param name="now">The time of the cluster.</param>
    public static SagaRecord Follow(
        SagaRecord stored, SagaRequest request, bool verifies, Func<SagaRecord, bool> canRead, DateTimeOffset now)
    {
        var record = Prepare(stored with { Request = null }, request, verifies, now);
        if (FindNext(record, request) is not { } next || !CanStoreResult(record, request, canRead))
        {
            // The saga has continued since the operator decided. A restored one still waits.
            return stored with { Request = null, Operator = request with { Refused = true, Result = null } };
        }

        record = record.With(request.Result) with { Operator = request with { Result = null } };
        if (request.Action == SagaAction.Resolve && record.State == SagaState.Running)
        {
            var position = record.Position;
            record = record with
            {
                Steps = [.. record.Steps.Select((step, i) => i == position ? step with { ByHand = true } : step)],
            };
        }

        var failure = request.Action == SagaAction.Undo ? $"{request.By}: {request.Reason ?? "undone by hand"}" : null;
        return SagaMoves.Move(record, next, failure, now, request.By);
    }

    // A request ends the pause after a restore, and answers the question whether the saga was undone.
    private static SagaRecord Prepare(SagaRecord record, SagaRequest request, bool verifies, DateTimeOffset now)
    {
        if (record.Paused)
        {
            record = SagaMoves.WithoutErrors(record) with { Paused = false };
            record = record.WaitingFor is null ? record : record with { Since = now, SinceStep = record.Position };
            return verifies ? RestoredPlan.Settle(RestoredPlan.Continue(record, request.Action)) : record;
        }

        var hasAsked = record.Error is not null && RestoredPlan.FindDoubt(record, now) is not null;
        if (record.Unverified && (request.Action != SagaAction.Retry || hasAsked))
        {
            return SagaMoves.WithoutErrors(record) with { Unverified = false };
        }

        return record;
    }

    private static SagaPosition? FindNext(SagaRecord record, SagaRequest request)
    {
        var isOfThisCall = request.Call is null || string.Equals(request.Call, record.Call, StringComparison.Ordinal);
        return request switch
        {
            { Action: SagaAction.Retry } => SagaPosition.Of(record),
            { Action: SagaAction.Undo, NoEffect: false } => FindUndo(record, hasNoEffect: false),
            _ when !isOfThisCall => null,
            { Action: SagaAction.Undo } => FindUndo(record, hasNoEffect: true),
            _ => SagaMoves.AfterSuccess(record),
        };
    }

    private static SagaPosition? FindUndo(SagaRecord record, bool hasNoEffect)
    {
        if (record.Behind && (record.Step.Check || (record.Step.Undo && !hasNoEffect)))
        {
            return RestoredPlan.UndoAll(record);
        }

        var at = SagaPosition.Of(record);
        return hasNoEffect ? SagaPlan.Refuse(record.Steps, at) : SagaPlan.Undo(record.Steps, at);
    }

    private static bool CanStoreResult(SagaRecord record, SagaRequest request, Func<SagaRecord, bool> canRead) =>
        request.Result is not { } result
        || (request.Action == SagaAction.Resolve && record is { State: SagaState.Running, Step.Result: true }
            && SagaJson.FindExcess(record, result) is null && canRead(record.With(result)));
}
