using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Writes;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>Decides who waits for an intent, so that writes neither deadlock nor starve.</summary>
/// <remarks>
/// A write keeps its intents only while it waits for a younger one, so there is no cycle. The oldest write that waits
/// reserves its keys; otherwise a caller whose next intent follows its previous one at once would keep a key for ever.
/// A write within one region takes no intents, so it has the start time 0, and comes first.
/// </remarks>
internal sealed class KeyConflicts(TransactionTable table)
{
    // Twice the longest delay between the attempts of a client of any release.
    private const long ReservationTicks = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>Returns a key for which a write within one region must wait; null if it can be executed.</summary>
    public ReadOnlyMemory<byte>? Admit(RegionState state, ReadOnlySpan<WriteOperation> operations)
    {
        ReadOnlyMemory<byte>? busy = null;
        if (!table.HasKeys)
        {
            return busy;
        }

        var single = ListSingleKeys(operations);
        foreach (ref readonly var operation in single)
        {
            if (JudgeIntents(state, operation, startTicks: 0) != RegionStatus.Done)
            {
                busy ??= operation.Key;
                Reserve(state, operation.Key, startTicks: 0);
            }
        }

        EndReservations(busy is null ? single : [], startTicks: 0);
        return busy;
    }

    /// <summary>Returns the refusal of a step that must wait; null if it can be executed.</summary>
    public RegionResult? Admit(RegionState state, TransactionStep step)
    {
        var (worst, position) = (RegionStatus.Done, 0);
        for (var i = 0; i < step.Operations.Length; i++)
        {
            var status = Judge(state, step, step.Operations[i]);
            (worst, position) = status > worst ? (status, i) : (worst, position);
        }

        if (worst == RegionStatus.Done)
        {
            EndReservations(step.Operations, step.StartTicks);
            return null;
        }

        foreach (var operation in worst == RegionStatus.Queued ? [] : step.Operations)
        {
            Reserve(state, operation.Key, step.StartTicks);
        }

        return new RegionResult { Status = worst, Failed = position };
    }

    private RegionStatus Judge(RegionState state, TransactionStep step, in WriteOperation operation)
    {
        var status = JudgeIntents(state, operation, step.StartTicks);
        var takesIntent = step.Kind == TransactionStepKind.Prepare;
        if (status == RegionStatus.Done && !takesIntent)
        {
            return status;
        }

        var first = FindWaiter(state, operation.Key);
        if ((first > 0 && first < step.StartTicks) || (takesIntent && table.IsFull))
        {
            return RegionStatus.Queued;
        }

        if (status != RegionStatus.Done || first != 0)
        {
            return status;
        }

        // The write that has reserved the key waits for all its checks, so this step would wait for them too.
        status = JudgeIntents(state, WriteOperation.Delete(operation.Key), step.StartTicks);
        return status == RegionStatus.Done ? RegionStatus.Wait : status;
    }

    private RegionStatus JudgeIntents(RegionState state, in WriteOperation operation, long startTicks)
    {
        var status = RegionStatus.Done;
        foreach (var row in table.On(operation.Key))
        {
            if (row.IsChange || row.DelaysExpiry(state.TimeTicks)
                || (row.Kind == RowKind.Check && operation.Kind != OperationKind.Check))
            {
                if (row.StartTicks <= startTicks)
                {
                    return RegionStatus.Yield;
                }

                status = RegionStatus.Wait;
            }
        }

        return status;
    }

    // Returns the start time of the write that has reserved a key; null if there is none.
    private long? FindWaiter(RegionState state, ReadOnlyMemory<byte> key) =>
        table.Find(key, id: 0) is { } row && row.DeadlineTicks > state.TimeTicks ? row.StartTicks : null;

    private void Reserve(RegionState state, ReadOnlyMemory<byte> key, long startTicks)
    {
        if (FindWaiter(state, key) < startTicks)
        {
            return;
        }

        if (table.Find(key, id: 0) is { } replaced)
        {
            table.Remove(replaced);
        }

        table.Add(state, new TransactionRow(RowKind.Reservation, id: 0, key)
        {
            StartTicks = startTicks,
            DeadlineTicks = state.TimeTicks + ReservationTicks,
        });
    }

    private void EndReservations(ReadOnlySpan<WriteOperation> operations, long startTicks)
    {
        foreach (ref readonly var operation in operations)
        {
            if (table.Find(operation.Key, id: 0) is { } row && row.StartTicks == startTicks)
            {
                table.Remove(row);
            }
        }
    }

    // Adds a deletion for each key in a deleted range that has a row.
    private ReadOnlySpan<WriteOperation> ListSingleKeys(ReadOnlySpan<WriteOperation> operations)
    {
        List<WriteOperation>? all = null;
        foreach (ref readonly var operation in operations)
        {
            if (operation.Kind == OperationKind.DeleteRange)
            {
                var range = operation.Keys;
                (all ??= [.. operations]).AddRange(
                    from row in table.All where range.Contains(row.Key.Span) select WriteOperation.Delete(row.Key));
            }
        }

        return all is null ? operations : all.ToArray();
    }
}
