using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides what the outcome of a call changes in a record.</summary>
/// <param name="TimeLimit">How long the saga tries the steps before its pivot step. It can be infinite.</param>
/// <param name="Delays">The delays before the retries of the call; null for the default.</param>
/// <param name="DoubtsRefusedRetries">Whether <see cref="CallOutcome.AfterLostAnswer"/> applies.</param>
internal sealed record CallPlan(TimeSpan TimeLimit, IReadOnlyList<TimeSpan>? Delays, bool DoubtsRefusedRetries)
{
    /// <summary>Returns the record after the call at its position.</summary>
    public SagaRecord After(SagaRecord record, CallOutcome outcome, DateTimeOffset now)
    {
        var at = SagaPosition.Of(record);
        if (record.MayHaveRun && DoubtsRefusedRetries && at.State == SagaState.Running && !record.Step.Check
            && !SagaPlan.MustSucceed(record.Steps, at.Step))
        {
            outcome = outcome.AfterLostAnswer(record.Step.Undo);
        }

        // The record stores the reason, and a step in code can return any text.
        var reason = PlainText.Line(outcome.Reason);
        if (outcome.Result is CallResult.Unknown or CallResult.Busy or CallResult.Disputed)
        {
            record = record with { MayHaveRun = true };
        }

        if (outcome.Result == CallResult.Disputed)
        {
            return SagaMoves.Hold(record with { Disputed = record.Call }, reason);
        }

        var deadline = DeadlineOf(record);
        var isRefused = outcome.Result is CallResult.Refused or CallResult.RefusedInPart;
        var next = isRefused && record is { Behind: true, Step.Check: true }
            ? at
            : SagaPlan.After(record.Steps, at, outcome.Result, record.MayHaveRun, isLate: now >= deadline);
        if (next == at)
        {
            var error = outcome with { Reason = isRefused ? $"refused: {reason}" : reason };
            return RetryRules.After(record, error, Delays, deadline, now);
        }

        var limit = isRefused ? string.Empty : $", for {TimeLimit.TotalSeconds:0} s";
        var failure = outcome.Result == CallResult.Done ? null : $"{record.Step.Name}: {reason}{limit}";
        return SagaMoves.Move(record.With(outcome.Value), next, failure, now);
    }

    /// <summary>Returns the record after the call that shows whether a restored saga was undone.</summary>
    public SagaRecord AfterVerification(SagaRecord record, int step, CallOutcome outcome, DateTimeOffset now)
    {
        var reason = $"{record.Steps[step].Name}: {PlainText.Line(outcome.Reason)}";
        var verified = SagaMoves.WithoutErrors(record) with { Unverified = false };
        return outcome.Result switch
        {
            CallResult.Done => verified,
            CallResult.Refused =>
                SagaMoves.Move(verified, SagaPlan.UndoFrom(record.Steps, record.Position - 1), reason, now),
            _ => RetryRules.After(record, outcome with { Reason = reason }, Delays, deadline: null, now),
        };
    }

    /// <summary>Returns how long one call may take.</summary>
    public TimeSpan Shorten(TimeSpan callLimit, SagaRecord record) =>
        TimeLimit != Timeout.InfiniteTimeSpan && TimeLimit < callLimit
        && SagaPlan.HasTimeLimit(record.Steps, SagaPosition.Of(record), mayHaveRun: true)
            ? TimeLimit
            : callLimit;

    private DateTimeOffset? DeadlineOf(SagaRecord record) =>
        TimeLimit != Timeout.InfiniteTimeSpan && !record.Behind
        && SagaPlan.HasTimeLimit(record.Steps, SagaPosition.Of(record), record.MayHaveRun)
            ? (record.Since ?? record.At) + TimeLimit
            : null;
}
