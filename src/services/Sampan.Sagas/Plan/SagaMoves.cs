using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Changes a record when its saga reaches another position.</summary>
internal static class SagaMoves
{
    /// <summary>Returns the position after the current call has succeeded.</summary>
    public static SagaPosition AfterSuccess(SagaRecord record) =>
        SagaPlan.After(record.Steps, SagaPosition.Of(record), CallResult.Done, mayHaveRun: true, isLate: false);

    /// <summary>Returns the record with an alarm. Only an operator, a cancellation or a signal makes it due.</summary>
    public static SagaRecord Hold(SagaRecord record, string problem) =>
        record.Release(due: null) with { Error = problem, LastError = null };

    /// <summary>Returns the record at a position. If that is the current one, the call is made again.</summary>
    /// <param name="record">The record.</param>
    /// <param name="next">The position.</param>
    /// <param name="failure">Why the saga gives up, beginning with a step or an operator; null if it does not.</param>
    /// <param name="now">The time of the cluster.</param>
    /// <param name="by">The operator who has ended the call.</param>
    public static SagaRecord Move(
        SagaRecord record, SagaPosition next, string? failure, DateTimeOffset now, string? by = null)
    {
        if (next == SagaPosition.Of(record))
        {
            return RestoredPlan.Settle(record) with { Disputed = null };
        }

        var call = new PastCall
        {
            Name = record.Call,
            Ms = (long)(now - record.At).TotalMilliseconds,
            Retries = record.Failures,
            Failed = failure is not null,
            Error = failure?.Split(": ", 2)[^1] ?? record.LastError ?? record.Error,
            By = by,
        };
        var moved = WithoutErrors(RestoredPlan.Settle(SagaPlan.Move(record.With(call), next))) with
        {
            Reason = record.Reason ?? failure,
            MayHaveRun = false,
        };
        if (moved.HasEnded)
        {
            return Finish(moved, now);
        }

        // An undo needs the time from which its step may have been called.
        var restartsTime = moved.State == SagaState.Running && (record.WaitingFor ?? moved.WaitingFor) is not null;
        return restartsTime ? moved with { Since = now, SinceStep = moved.Position } : moved;
    }

    /// <summary>Returns the record without the errors of its current call.</summary>
    public static SagaRecord WithoutErrors(SagaRecord record) =>
        record with { Error = null, LastError = null, Failures = 0, BusySince = null, Disputed = null };

    // A retry that comes too late has what it wanted.
    private static SagaRecord Finish(SagaRecord record, DateTimeOffset now) => record.Release(due: null) with
    {
        EndedAt = now,
        Operator = record.Request is { } late
            ? late with { Refused = late.Action != SagaAction.Retry, Result = null }
            : record.Operator,
        Request = null,
        Cancel = null,
        Trace = null,
        Baggage = null,
    };
}
