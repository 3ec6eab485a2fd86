using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Regions.Machine.Ranges;

/// <summary>The intents that keep a range as their write has seen it, until that write is resolved.</summary>
/// <remarks>
/// The range is unchanged at the decision for these reasons:
/// <list type="number">
/// <item>An intent is stored only if no other write has an intent to change a key in the range.</item>
/// <item>No other write changes a key in the range afterwards, or gets an intent to do so.</item>
/// <item>From the time at which a key in the range expires, no request reads the range.</item>
/// <item>A move begins by cutting the intent, so each key moves together with the piece that protects it.</item>
/// </list>
/// </remarks>
internal sealed class RangeIntents(TransactionTable table)
{
    /// <summary>
    /// Says whether an operation must wait, because it or the intent of another write concerns a range.
    /// </summary>
    public RegionStatus Judge(RegionState state, in WriteOperation operation, UInt128 write, long startTicks)
    {
        var status = RegionStatus.Done;
        foreach (var row in operation.ReadsRange ? table.Within(operation.Keys) : table.RangeIntents)
        {
            if (row.Id == write || !Blocks(row, operation, state.TimeTicks))
            {
                continue;
            }

            if (row.StartTicks <= startTicks)
            {
                return RegionStatus.Yield;
            }

            status = RegionStatus.Wait;
        }

        return status;
    }

    /// <summary>Whether an operation waits for a write whose home does not answer, so that it cannot succeed.</summary>
    public bool IsHopeless(RegionState state, in WriteOperation operation)
    {
        foreach (var row in table.Within(operation.Keys))
        {
            if (row.DeadlineTicks <= state.TimeTicks && Blocks(row, operation, state.TimeTicks))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Stores the intent of an operation. The first key in its range expires at a time, or never.</summary>
    public void Add(RegionState state, TransactionStep step, int position, long deadlineTicks, long expiresTicks) =>
        table.Add(state, new TransactionRow(RowKind.Range, step.Id, step.Operations[position].Key)
        {
            Home = step.Home,
            StartTicks = step.StartTicks,
            DeadlineTicks = deadlineTicks,
            PreviousExpiresTicks = expiresTicks,
            Keys = [step.Operations[position].Operand],
        });

    /// <summary>Removes the intents that a step names, and returns the first keys of the pieces that follow.</summary>
    public FoundKey[] Resolve(TransactionStep step)
    {
        List<FoundKey>? following = null;
        for (var i = table.RangeIntents.Length - 1; i >= 0; i--)
        {
            var row = table.RangeIntents[i];
            if (row.Id != step.Id || !step.Keys.Contains(row.Key, new ByteEquality()))
            {
                continue;
            }

            table.Remove(row);
            if (IsContinued(row))
            {
                (following ??= []).Add(new FoundKey(row.Keys[0], 0, default));
            }
        }

        return following?.ToArray() ?? [];
    }

    /// <summary>Divides each intent that contains a key into two pieces, of which the second begins with it.</summary>
    public void Cut(RegionState state, ReadOnlyMemory<byte> key)
    {
        foreach (var row in table.RangeIntents.ToArray())
        {
            if (row.Covers(key.Span) && !row.Key.Span.SequenceEqual(key.Span))
            {
                table.Remove(row);
                table.Add(state, PieceOf(row, row.Key, key, isContinued: true));
                table.Add(state, PieceOf(row, key, row.Keys[0], IsContinued(row)));
            }
        }
    }

    private static bool IsContinued(TransactionRow row) => !row.Value.IsEmpty;

    // The time at which the keys of a moved intent expire is no longer known, and that must hold for its pieces too.
    private static TransactionRow PieceOf(
        TransactionRow row, ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> end, bool isContinued) =>
        new(RowKind.Range, row.Id, start)
        {
            Home = row.Home,
            StartTicks = row.StartTicks,
            DeadlineTicks = row.DeadlineTicks,
            PreviousExpiresTicks = row.HasMoved ? Math.Min(row.PreviousExpiresTicks, 1) : row.PreviousExpiresTicks,
            Value = isContinued ? new byte[] { 1 } : default,
            Keys = [end],
        };

    private static bool Blocks(TransactionRow row, in WriteOperation operation, long timeTicks)
    {
        if (operation.ReadsRange)
        {
            return row.IsChange || row.DelaysExpiry(timeTicks);
        }

        var meets = operation.HasRange ? row.Meets(operation.Keys) : row.Covers(operation.Key.Span);
        return meets && (operation.IsChange || row.DelaysExpiry(timeTicks));
    }
}
