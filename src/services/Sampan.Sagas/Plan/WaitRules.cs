using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides what a saga does at a wait or a delay.</summary>
internal static class WaitRules
{
    // An inbox keeps each row for 30 days anyway.
    private static readonly TimeSpan _shortWaits = TimeSpan.FromDays(28);

    /// <summary>What the saga does.</summary>
    public enum Decision
    {
        /// <summary>It gives up its claim until the end of the wait.</summary>
        Sleep = 0,

        /// <summary>It continues.</summary>
        Continue = 1,

        /// <summary>A signal has refused the step, so the saga is undone.</summary>
        Undo = 2,

        /// <summary>The time is over. Unless a database has a signal, the saga is undone or continues.</summary>
        TimeOut = 3,

        /// <summary>It can neither continue nor be undone, so it raises an alarm.</summary>
        Hold = 4,
    }

    /// <summary>Returns when the current wait ends.</summary>
    public static DateTimeOffset EndOf(SagaRecord record) =>
        (record.Since ?? record.At) + record.Step.Wait.GetValueOrDefault();

    /// <summary>Decides.</summary>
    public static Decision Decide(SagaRecord record, DateTimeOffset now)
    {
        var canUndo = !record.Behind && !SagaPlan.MustSucceed(record.Steps, record.Position);
        if (record.Signal is { Refusal: null })
        {
            return Decision.Continue;
        }

        if (record.Signal is not null)
        {
            return canUndo ? Decision.Undo : Decision.Hold;
        }

        if (now < EndOf(record))
        {
            return Decision.Sleep;
        }

        if (record.Step.Delay)
        {
            return Decision.Continue;
        }

        var canEnd = record.Step.Continues ? !record.Behind : canUndo;
        return canEnd ? Decision.TimeOut : Decision.Hold;
    }

    /// <summary>Returns the record without its claim if it has nothing to do but to wait. That saves a write.</summary>
    public static SagaRecord Park(SagaRecord record, DateTimeOffset now) =>
        record is { WaitingFor: not null, Owner.Length: > 0, Request: null, Cancel: null }
        && !record.Paused && !record.Unverified && Decide(record, now) == Decision.Sleep
            ? record.Release(EndOf(record))
            : record;

    /// <summary>Returns the record after a decision other than <see cref="Decision.Sleep"/>.</summary>
    public static SagaRecord After(SagaRecord record, Decision decision, DateTimeOffset now)
    {
        var problem = PlainText.Line(record.Signal?.Refusal ?? $"no signal within {record.Step.Wait}");
        if (decision == Decision.Hold)
        {
            return SagaMoves.Hold(record, problem);
        }

        if (decision == Decision.Undo || (decision == Decision.TimeOut && !record.Step.Continues))
        {
            var undo = SagaPlan.UndoFrom(record.Steps, record.Position - 1);
            return SagaMoves.Move(record, undo, $"{record.Call}: {problem}", now);
        }

        if (decision == Decision.TimeOut)
        {
            record = record with { TimedOut = [.. record.TimedOut ?? [], record.Call] };
        }
        else if (record.Signal is { Value: { } value } signal)
        {
            record = record.With(value).With(record.Call, signal with { Value = null });
        }

        return SagaMoves.Move(record, SagaMoves.AfterSuccess(record), failure: null, now);
    }

    /// <summary>
    /// Returns how much longer than usual an inbox must keep the row of a step, which its undo needs.
    /// </summary>
    public static TimeSpan KeepOf(IReadOnlyList<SagaStepRecord> steps, int position)
    {
        var total = TimeSpan.Zero;
        for (var i = position + 1; i < steps.Count; i++)
        {
            total += steps[i].Wait.GetValueOrDefault();
        }

        return total > _shortWaits ? total : TimeSpan.Zero;
    }
}
