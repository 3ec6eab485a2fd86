using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides what a saga does whose record is from a backup, while its services have kept their data.</summary>
/// <remarks>
/// After the backup, the saga may have continued, and it may have been undone. It must contradict neither.
/// <list type="number">
/// <item>Undos run in reverse order. If any finished step was undone, the last one with an undo was.</item>
/// <item>So the saga calls that step again. Its service refuses the call if the step was undone.</item>
/// <item>A service that refuses a step with an effect shows that no later step has an effect.</item>
/// <item>A timeout, a check or a signal shows nothing like that. They raise an alarm instead of an undo.</item>
/// <item>A saga without such a finished step may have told only its <c>Finally</c> step that it is undone. That step
/// cannot be asked, so an operator decides.</item>
/// </list>
/// </remarks>
internal static class RestoredPlan
{
    // The inbox keeps its rows for 30 days. After that, a repeated call would take effect again.
    private static readonly TimeSpan _ageMax = TimeSpan.FromDays(29);

    /// <summary>Returns the record of a restored saga that an operator continues.</summary>
    public static SagaRecord Continue(SagaRecord record, SagaAction action) =>
        record with { Behind = true, Unverified = action == SagaAction.Retry };

    /// <summary>Returns the record without its marks once the outcome of the saga is decided.</summary>
    public static SagaRecord Settle(SagaRecord record) =>
        record.State == SagaState.Running && !SagaPlan.MustSucceed(record.Steps, record.Position)
            ? record with { Unverified = record.Unverified && LeavesTraceIfUndone(record) }
            : record with { Behind = false, Unverified = false };

    /// <summary>Returns the finished step that shows whether the saga was undone; null if there is none.</summary>
    public static int? FindStepToVerify(SagaRecord record) => Enumerable.Range(0, record.Position)
        .Where(step => record.Steps[step] is { Undo: true, ByHand: false }).Max(step => (int?)step);

    /// <summary>Returns why no call shows whether the saga was undone; null if one does.</summary>
    public static string? FindDoubt(SagaRecord record, DateTimeOffset now) => record switch
    {
        { Unverified: false } => null,
        _ when FindStepToVerify(record) is null =>
            $"only the step {record.Steps[^1].Name} knows whether the saga was undone after the backup",
        _ when now - record.At > _ageMax => "the inbox may have forgotten whether the saga was undone after the backup",
        _ => null,
    };

    /// <summary>Returns where the undos begin if later steps than the current one may have run.</summary>
    public static SagaPosition UndoAll(SagaRecord record) =>
        SagaPlan.UndoFrom(record.Steps, SagaPlan.PivotOf(record.Steps) - 1);

    private static bool LeavesTraceIfUndone(SagaRecord record) =>
        record.Steps[^1].Finally || FindStepToVerify(record) is not null;
}
