using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Earlier;

/// <summary>
/// What a write needs from a key in a region that does not <see cref="RegionState.SharesNumbers"/> yet. Stored logs
/// have such steps, and replicas of version 0.4 apply the same log, so these answers must never change.
/// </summary>
internal static class EarlierNeeds
{
    /// <summary>Returns the need by which an operation is admitted.</summary>
    public static KeyNeed Of(RegionState state, ReadOnlySpan<WriteOperation> all, int position, in StoredValue stored)
    {
        if (!IsOnlyAddition(state, all, position) || (stored.Revision == 0 && all[position].NeedsPresence)
            || OperationEffects.NumberIn(stored) is not { } number)
        {
            return all[position].Kind == OperationKind.Check ? KeyNeed.Unchanged : KeyNeed.Exclusive;
        }

        return new(RowKind.Add, RefusalOf(all[position], number) ?? AdditionOf(all[position]));
    }

    /// <summary>Returns the intent to add; null if the operation gets another kind of intent.</summary>
    public static KeyNeed? Plan(
        RegionState state, ReadOnlySpan<WriteOperation> all, int position, in StoredValue stored, bool hasFailed)
    {
        if (!IsOnlyAddition(state, all, position) || stored.ExpiresTicks != 0)
        {
            return null;
        }

        var number = OperationEffects.NumberIn(stored).GetValueOrDefault();
        return new(RowKind.Add, hasFailed ? RefusalOf(all[position], number) ?? new(0) : AdditionOf(all[position]));
    }

    private static Addition AdditionOf(in WriteOperation one) => new(one.Number, one.Least, one.Most);

    private static Addition? RefusalOf(in WriteOperation operation, long number)
    {
        if (number < operation.Least)
        {
            return new(0, Most: operation.Least - 1);
        }

        return number > operation.Most ? new(0, Least: operation.Most + 1) : null;
    }

    private static bool IsOnlyAddition(RegionState state, ReadOnlySpan<WriteOperation> all, int position)
    {
        for (var i = 0; i < all.Length; i++)
        {
            if (i != position && !all[i].ReadsRange && all[i].Key.Span.SequenceEqual(all[position].Key.Span))
            {
                return false;
            }
        }

        return state.SharesKeys && all[position] is { Kind: OperationKind.Add, IsNumeric: true };
    }
}
