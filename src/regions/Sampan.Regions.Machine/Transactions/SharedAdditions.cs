using Sampan.Base;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>
/// Lets the additions of several unfinished writes share a key, because their order does not matter. This is the escrow
/// method (O'Neil, 1986).
/// </summary>
/// <remarks>
/// Each intent may have committed, at any time since it was stored. Writes stay serializable for these reasons:
/// <list type="number">
/// <item>An addition is admitted only if its bound holds whichever intents commit, or fails whichever commit.</item>
/// <item>It must also leave the bound of each intent intact, and cause no overflow.</item>
/// <item>A write that has failed keeps its failure true until its intents are dropped.</item>
/// <item>All other operations wait until the key has no intent.</item>
/// <item>So does a read, once an addition has overtaken an intent. See <see cref="BlockedReads"/>.</item>
/// <item>Each addition raises the revision of the key, even if its write is older than the previous one.</item>
/// </list>
/// </remarks>
internal sealed class SharedAdditions(RegionKeys keys, PendingChanges pending, TransactionTable table)
{
    /// <summary>Returns an operation of a write as an addition; null if it cannot share its key.</summary>
    public static Addition? Find(RegionState state, ReadOnlySpan<WriteOperation> operations, int position)
    {
        var addition = state.SharesKeys ? Addition.Of(operations[position]) : null;
        for (var i = 0; addition is not null && i < operations.Length; i++)
        {
            var isSame = i != position && operations[i].Key.Span.SequenceEqual(operations[position].Key.Span);
            addition = isSame ? null : addition;
        }

        return addition;
    }

    /// <summary>Whether an operation has the same outcome whichever additions to its key commit.</summary>
    public bool IsIndependent(RegionState state, ReadOnlySpan<WriteOperation> operations, int position)
    {
        var key = operations[position].Key;
        var stored = Read(key);
        if (Find(state, operations, position) is not { } own
            || (stored.Revision == 0 && operations[position].NeedsPresence))
        {
            return false;
        }

        // The key has a number from low to high. The additions of the intents need one from floor to ceiling.
        Int128 low = NumberIn(stored), high = low, floor = long.MinValue, ceiling = long.MaxValue;
        foreach (var row in table.On(key))
        {
            if (row is { Kind: RowKind.Add, Addition: var other })
            {
                var (down, up) = (Math.Min(other.Amount, 0), Math.Max(other.Amount, 0));
                (low, high) = (low + down, high + up);
                floor = Int128.Max(floor, (Int128)other.Least + down);
                ceiling = Int128.Min(ceiling, (Int128)other.Most + up);
            }
        }

        var holds = low >= own.Least && high <= own.Most;
        var fits = low + Math.Min(own.Amount, 0) >= floor && high + Math.Max(own.Amount, 0) <= ceiling;
        return high < own.Least || low > own.Most || (holds && fits);
    }

    /// <summary>
    /// Returns the intent for an operation that was admitted, and had this outcome; null if it needs another kind.
    /// </summary>
    public Addition? Plan(RegionState state, ReadOnlySpan<WriteOperation> operations, int position, bool hasFailed)
    {
        var key = operations[position].Key;
        if (Find(state, operations, position) is not { } own || Read(key) is not { ExpiresTicks: 0 } stored)
        {
            return null;
        }

        return !hasFailed ? own
            : !HasIntent(key) ? null
            : NumberIn(stored) < own.Least ? new(0, Most: own.Least - 1)
            : NumberIn(stored) > own.Most ? new(0, Least: own.Most + 1)
            : new Addition(0);
    }

    /// <summary>Adds the amount of an intent whose write has committed, and which was removed from the table.</summary>
    public void Apply(RegionState state, TransactionRow intent, ulong revision)
    {
        var (stored, addition) = (Read(intent.Key), intent.Addition);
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

    private bool HasIntent(ReadOnlyMemory<byte> key) => table.FindIntent(key) is not null;

    private StoredValue Read(ReadOnlyMemory<byte> key) =>
        pending.TryRead(keys.Key(key.Span), out var bytes) ? StoredValue.Decode(bytes) : default;
}
