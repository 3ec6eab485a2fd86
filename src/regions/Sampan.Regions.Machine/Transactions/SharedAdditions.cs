using Sampan.Base;
using Sampan.Regions.Machine.Earlier;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>
/// Lets several unfinished writes share a numeric key, because the order of additions does not matter. This is the
/// escrow method (O'Neil, 1986). Each write has one intent for the key: its <see cref="KeyNeed"/>.
/// </summary>
/// <remarks>
/// Each intent may have committed, at any time since it was stored. Writes stay serializable for these reasons:
/// <list type="number">
/// <item>A write is admitted only if the number stays within its bounds whichever intents commit.</item>
/// <item>It must also leave the bounds of each intent intact, and cause no overflow.</item>
/// <item>A write that has failed keeps its failure true until its intents are dropped.</item>
/// <item>All other operations wait until the key has no intent.</item>
/// <item>So does a read, once an addition has overtaken an intent. See <see cref="BlockedReads"/>.</item>
/// <item>Each addition raises the revision of the key, even if its write is older than the previous one.</item>
/// </list>
/// </remarks>
internal sealed class SharedAdditions(RegionKeys keys, PendingChanges pending, TransactionTable table)
{
    /// <summary>Returns what a write needs from the key of one of its operations.</summary>
    public KeyNeed FindNeed(RegionState state, ReadOnlySpan<WriteOperation> operations, int position)
    {
        var key = operations[position].Key;
        return state.SharesNumbers
            ? KeyNeed.Of(operations, key.Span, Read(key), state.TimeTicks)
            : EarlierNeeds.Of(state, operations, position, Read(key));
    }

    /// <summary>Whether a write and the intents of a key keep their bounds, whichever of them commit.</summary>
    public bool IsIndependent(ReadOnlyMemory<byte> key, in Addition own)
    {
        // The key has a number from low to high. The intents need one from floor to ceiling.
        Int128 low = NumberIn(Read(key)), high = low, floor = long.MinValue, ceiling = long.MaxValue;
        foreach (var row in table.On(key))
        {
            if (row.Need.Number is { } other)
            {
                var (down, up) = (Math.Min(other.Amount, 0), Math.Max(other.Amount, 0));
                (low, high) = (low + down, high + up);
                floor = Int128.Max(floor, (Int128)other.Least + down);
                ceiling = Int128.Min(ceiling, (Int128)other.Most + up);
            }
        }

        var holds = low >= own.Least && high <= own.Most;
        var fits = low + Math.Min(own.Amount, 0) >= floor && high + Math.Max(own.Amount, 0) <= ceiling;
        return holds && fits;
    }

    /// <summary>Returns the numeric intent for the key of an admitted operation; null if it needs another.</summary>
    /// <param name="state">The region.</param>
    /// <param name="operations">The operations of the step.</param>
    /// <param name="position">The operation.</param>
    /// <param name="failed">The operation that has failed; null if none has.</param>
    public KeyNeed? Plan(RegionState state, ReadOnlySpan<WriteOperation> operations, int position, int? failed)
    {
        var key = operations[position].Key;
        if (!operations[position].IsNumeric)
        {
            return null;
        }

        if (!state.SharesNumbers)
        {
            var hasFailed = position == failed;
            return hasFailed && table.FindIntent(key) is null
                ? null
                : EarlierNeeds.Plan(state, operations, position, Read(key), hasFailed);
        }

        var need = failed is { } last
            ? FindNeed(state, operations[..(last + 1)], position).WithoutChange
            : FindNeed(state, operations, position);
        return need.Number is null ? null : need;
    }

    /// <summary>Adds the amount of an intent whose write has committed, and which was removed from the table.</summary>
    public void Apply(RegionState state, TransactionRow intent, ulong revision)
    {
        var stored = Read(intent.Key);
        var addition = intent.Need.Number.GetValueOrDefault();
        var number = NumberIn(stored);
        Invariant.Holds(stored.ExpiresTicks == 0 && number >= addition.Least && number <= addition.Most);

        // A local read may have seen the previous number, and must not find its revision unchanged.
        var next = new StoredValue(
            Math.Max(revision, stored.Revision + 1), OperationEffects.TextOf(checked(number + addition.Amount)));
        pending.Put(keys.Key(intent.Key.Span), next.Encode());
        state.Revision = Math.Max(state.Revision, next.Revision);
        table.Overtake(intent.Key);
    }

    private static long NumberIn(in StoredValue stored)
    {
        var number = OperationEffects.NumberIn(stored);
        Invariant.Holds(number is not null);
        return number.GetValueOrDefault();
    }

    private StoredValue Read(ReadOnlyMemory<byte> key) =>
        pending.TryRead(keys.Key(key.Span), out var bytes) ? StoredValue.Decode(bytes) : default;
}
