using Sampan.Records;

namespace Sampan.Plan;

/// <summary>
/// Decides what a saga does after each call. Before the pivot, the first step that cannot be undone, the saga can be
/// undone. From then on all steps must succeed.
/// </summary>
internal static class SagaPlan
{
    /// <summary>The begin of a saga.</summary>
    public static SagaPosition First { get; } = new(SagaState.Running, Step: 0);

    /// <summary>The first step that cannot be undone, or the number of steps.</summary>
    public static int PivotOf(IReadOnlyList<SagaStepRecord> steps)
    {
        var pivot = 0;
        while (pivot < steps.Count && (steps[pivot].Undo || steps[pivot].Check))
        {
            pivot++;
        }

        return pivot;
    }

    /// <summary>Whether a step is retried even if it is refused.</summary>
    public static bool MustSucceed(IReadOnlyList<SagaStepRecord> steps, int step) =>
        steps[step].Finally || steps[step].Confirm || step > PivotOf(steps);

    /// <summary>Returns a record at its next position. A saga that is undone still runs its step at the end.</summary>
    public static SagaRecord Move(SagaRecord record, SagaPosition next) => next.State switch
    {
        SagaState.Undone when record.Steps[^1].Finally =>
            record with { State = SagaState.Running, Position = record.Steps.Count - 1, Undone = true },
        SagaState.Succeeded when record.Undone => record with { State = SagaState.Undone },
        _ => record with { State = next.State, Position = next.Step },
    };

    /// <summary>Whether the time limit of the saga applies to this call, instead of an alarm.</summary>
    /// <param name="steps">The steps.</param>
    /// <param name="at">Where the saga is.</param>
    /// <param name="mayHaveRun">Whether an earlier call of the same step may have taken effect.</param>
    public static bool HasTimeLimit(IReadOnlyList<SagaStepRecord> steps, SagaPosition at, bool mayHaveRun)
    {
        if (steps[at.Step].Finally || steps[at.Step].Confirm)
        {
            return false;
        }

        var pivot = PivotOf(steps);
        return at.State == SagaState.Running && (at.Step < pivot || (at.Step == pivot && !mayHaveRun));
    }

    /// <summary>Returns where the saga continues after a call. The same position means: call it again.</summary>
    /// <param name="steps">The steps.</param>
    /// <param name="at">Where the saga is.</param>
    /// <param name="result">How the call ended.</param>
    /// <param name="mayHaveRun">Whether this or an earlier call of the same step may have taken effect.</param>
    /// <param name="isLate">Whether the time limit is over.</param>
    public static SagaPosition After(
        IReadOnlyList<SagaStepRecord> steps, SagaPosition at, CallResult result, bool mayHaveRun, bool isLate)
    {
        if (at.State == SagaState.Undoing)
        {
            return result == CallResult.Done ? UndoFrom(steps, at.Step - 1) : at;
        }

        if (result == CallResult.Done)
        {
            return at.Step + 1 < steps.Count
                ? at with { Step = at.Step + 1 }
                : new SagaPosition(SagaState.Succeeded, at.Step);
        }

        if (MustSucceed(steps, at.Step))
        {
            return at;
        }

        if (result is CallResult.Refused or CallResult.RefusedInPart)
        {
            return UndoFrom(steps, result == CallResult.Refused ? at.Step - 1 : at.Step);
        }

        return isLate && HasTimeLimit(steps, at, mayHaveRun) ? UndoFrom(steps, mayHaveRun ? at.Step : at.Step - 1) : at;
    }

    /// <summary>
    /// Returns where the saga continues after an operator requested to undo it; null if a step may have run that cannot
    /// be undone.
    /// </summary>
    public static SagaPosition? Undo(IReadOnlyList<SagaStepRecord> steps, SagaPosition at) =>
        at.State == SagaState.Undoing ? at : at.Step < PivotOf(steps) ? UndoFrom(steps, at.Step) : null;

    /// <summary>
    /// Returns where the saga continues after an operator declared that the current step has no effect; null if the
    /// saga is being undone, or an earlier step cannot be undone.
    /// </summary>
    public static SagaPosition? Refuse(IReadOnlyList<SagaStepRecord> steps, SagaPosition at) =>
        at.State == SagaState.Running && !MustSucceed(steps, at.Step) ? UndoFrom(steps, at.Step - 1) : null;

    /// <summary>Returns the last step that can be undone, up to this one. Checks have no effect.</summary>
    public static SagaPosition UndoFrom(IReadOnlyList<SagaStepRecord> steps, int step)
    {
        while (step >= 0 && !steps[step].Undo)
        {
            step--;
        }

        return new SagaPosition(step < 0 ? SagaState.Undone : SagaState.Undoing, Math.Max(step, 0));
    }
}
