using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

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

    /// <summary>
    /// Removes the intents of a write whose outcome is known, unless they are moving. Returns the first keys of the
    /// pieces that follow them elsewhere.
    /// </summary>
    public FoundKey[] Resolve(RegionState state, UInt128 write)
    {
        if (FindServed(state, write) is not { } found)
        {
            return [];
        }

        found.ForEach(table.Remove);
        var following = found.Where(IsContinued).Select(row => row.Keys[0]);
        return [.. following.Where(key => !state.Report.Serves(key.Span)).Select(key => new FoundKey(key, 0, default))];
    }

    /// <summary>The same for a step that is refused, whose result cannot name any following piece.</summary>
    public void ResolveLastPieces(RegionState state, UInt128 write) =>
        FindServed(state, write)?.FindAll(row => !IsContinued(row)).ForEach(table.Remove);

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

    private List<TransactionRow>? FindServed(RegionState state, UInt128 write)
    {
        List<TransactionRow>? found = null;
        foreach (var row in table.RangeIntents)
        {
            if (row.Id == write && state.Report.Serves(row.Key.Span))
            {
                (found ??= []).Add(row);
            }
        }

        return found;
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
