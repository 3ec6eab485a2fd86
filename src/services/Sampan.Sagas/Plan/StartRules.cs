using Sampan.Records;

namespace Sampan.Plan;

/// <summary>Decides what a start does if its ID has a saga.</summary>
/// <remarks>
/// The caller of <c>RunAsync</c> retries with a new UUID, so its start never replaces a saga. The start in an outbox
/// keeps its UUID, so a second attempt to pay differs from a repeated delivery.
/// </remarks>
internal static class StartRules
{
    private const int UuidsMax = 32;

    /// <summary>What a start does.</summary>
    public enum Decision
    {
        /// <summary>It has the result of the existing saga.</summary>
        Repeat = 0,

        /// <summary>The same, and the saga remembers this start, whose next delivery must not replace it.</summary>
        Join = 1,

        /// <summary>It is refused, because the saga has another input.</summary>
        Conflict = 2,

        /// <summary>It waits until the saga is undone.</summary>
        Wait = 3,

        /// <summary>It replaces the undone saga.</summary>
        Replace = 4,
    }

    /// <summary>Decides.</summary>
    public static Decision Decide(SagaRecord existing, SagaRecord start, bool isOfOutbox, bool hasSameInput)
    {
        if (existing.HasStart(start.Uuid) || existing.HasReplaced(start.Uuid))
        {
            return Decision.Repeat;
        }

        // A duplicate that was still in the outbox must not reverse what a person has decided since.
        var request = existing.Request ?? existing.Operator;
        var stoppedAt = request is { Action: SagaAction.Undo, Refused: false } ? request.At : existing.CanceledAt;
        if (hasSameInput && start.At < stoppedAt)
        {
            return Decision.Repeat;
        }

        if (isOfOutbox && existing.State == SagaState.Undone)
        {
            return Decision.Replace;
        }

        if (isOfOutbox && IsGivenUp(existing))
        {
            return Decision.Wait;
        }

        if (!hasSameInput)
        {
            return Decision.Conflict;
        }

        return isOfOutbox && !existing.HasEnded ? Decision.Join : Decision.Repeat;
    }

    /// <summary>Whether a saga is undone, or will be.</summary>
    public static bool IsGivenUp(SagaRecord record) =>
        record.ShownState is SagaState.Undoing or SagaState.Undone || record.Cancel is not null;

    /// <summary>Returns the saga with a further start.</summary>
    public static SagaRecord Join(SagaRecord existing, string uuid) =>
        existing with { Joined = [.. (existing.Joined ?? []).Append(uuid).TakeLast(UuidsMax)] };

    /// <summary>Returns the new saga with the starts of the one that it replaces.</summary>
    public static SagaRecord Replace(SagaRecord existing, SagaRecord start) => start with
    {
        Replaced =
            [.. (existing.Replaced ?? []).Concat(existing.Joined ?? []).Append(existing.Uuid).TakeLast(UuidsMax)],
    };
}
