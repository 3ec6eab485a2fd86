using Sampan.Base;
using Sampan.Regions.Machine.Ranges;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Transactions;

/// <summary>Decides who waits for an intent, so that writes neither deadlock nor starve.</summary>
/// <remarks>
/// A write keeps its intents only while it waits for a younger one, so there is no cycle. The oldest write that waits
/// reserves its keys. A read, or a write within one region, takes no intents. So it has the start time 0, and comes
/// first.
/// </remarks>
internal sealed class KeyConflicts(
    TransactionTable table, KeyReservations reservations, SharedAdditions additions, RangeIntents ranges)
{
    // Each addition reads all intents of its key. Without a limit, an overload would make each step slower.
    private const int RowsPerKeyMax = 2048;

    // The ID of the present write; 0 for one within this region. A write does not wait for its own range intents.
    private UInt128 _write;

    /// <summary>The session of the present command. Its next attempt comes in the same session.</summary>
    public ulong Session { get; set; }

    /// <summary>How many writes and steps had to wait. The caller can reset it.</summary>
    public int Count { get; set; }

    /// <summary>Returns a key for which a write within one region must wait; null if it can be executed.</summary>
    public ReadOnlyMemory<byte>? Admit(RegionState state, ReadOnlySpan<WriteOperation> operations)
    {
        ReadOnlyMemory<byte>? busy = null;
        if (!table.HasKeys)
        {
            return busy;
        }

        _write = 0;
        var single = ListSingleKeys(operations);
        for (var i = 0; i < single.Length; i++)
        {
            if (JudgeIntents(state, single, i, startTicks: 0) != RegionStatus.Done)
            {
                busy ??= single[i].Key;
                if (!state.SharesKeys)
                {
                    reservations.Reserve(state, single[i].Key, id: 0, startTicks: 0, end: []);
                }
            }
        }

        if (busy is null)
        {
            Begin(state, state.SharesKeys ? operations : single, startTicks: 0, applies: true);
            return null;
        }

        Count++;
        Reserve(state, state.SharesKeys ? operations : [], startTicks: 0);
        return busy;
    }

    /// <summary>Returns the refusal of a step that must wait; null if it can be executed.</summary>
    public RegionResult? Admit(RegionState state, TransactionStep step)
    {
        _write = step.Id;
        var (worst, position) = (RegionStatus.Done, 0);
        for (var i = 0; i < step.Operations.Length; i++)
        {
            var status = Judge(state, step, i);
            (worst, position) = status > worst ? (status, i) : (worst, position);
        }

        if (worst == RegionStatus.Done)
        {
            Begin(state, step.Operations, step.StartTicks, applies: step.Kind == TransactionStepKind.Decide);
            return null;
        }

        Count++;
        Reserve(state, worst == RegionStatus.Queued ? [] : step.Operations, step.StartTicks);
        return new RegionResult { Status = worst, Failed = position };
    }

    private RegionStatus Judge(RegionState state, TransactionStep step, int position)
    {
        var key = step.Operations[position].Key;
        var status = JudgeIntents(state, step.Operations, position, step.StartTicks);
        var takesIntent = step.Kind == TransactionStepKind.Prepare;
        if (status == RegionStatus.Done && !takesIntent)
        {
            return status;
        }

        ref readonly var operation = ref step.Operations[position];
        var first = operation.ReadsRange
            ? reservations.FindFirst(state, operation.Keys)
            : reservations.FindFirst(state, key);
        var rows = operation.ReadsRange ? table.RangeIntents : table.On(key);
        var isFull = table.IsFull || (state.SharesKeys && rows.Length >= RowsPerKeyMax);
        if ((first > 0 && first < step.StartTicks) || (takesIntent && isFull))
        {
            return RegionStatus.Queued;
        }

        if (status != RegionStatus.Done || first != 0)
        {
            return status;
        }

        // The request that has reserved the key waits for all its intents, so this step would wait for them too.
        status = state.SharesKeys
            ? RegionStatus.Queued
            : JudgeIntents(state, [WriteOperation.Delete(key)], position: 0, step.StartTicks);
        return status == RegionStatus.Done ? RegionStatus.Wait : status;
    }

    private RegionStatus JudgeIntents(
        RegionState state, ReadOnlySpan<WriteOperation> operations, int position, long startTicks)
    {
        var key = operations[position].Key;
        var status = ranges.Judge(state, operations[position], _write, startTicks);
        if (status == RegionStatus.Yield || operations[position].ReadsRange || table.FindIntent(key) is null)
        {
            return status;
        }

        var need = additions.FindNeed(state, operations, position);
        var isDependent = need.Number is { } own && !additions.IsIndependent(key, own);
        foreach (var row in table.On(key))
        {
            var isOrdered = isDependent && (need.Kind == RowKind.Add || row.IsChange);
            if (row.Kind != RowKind.Reservation
                && (isOrdered || !need.CanAccompany(row.Need) || row.DelaysExpiry(state.TimeTicks)))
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

    // An operation that could share its key right now leaves it to the others.
    private void Reserve(RegionState state, ReadOnlySpan<WriteOperation> operations, long startTicks)
    {
        for (var i = 0; i < operations.Length; i++)
        {
            ref readonly var operation = ref operations[i];
            if (operation.ReadsRange && ranges.IsHopeless(state, operation))
            {
                continue;
            }

            var id = IdOf(state, operation, startTicks);
            var mayShare = state.SharesKeys && reservations.Find(operation.Key, id) is null
                && (operation is { Kind: OperationKind.Add, IsNumeric: true } or { ReadsRange: true }
                    || (operation.Kind == OperationKind.Check && !table.On(operation.Key).IsEmpty));
            if (!mayShare || JudgeIntents(state, operations, i, startTicks) != RegionStatus.Done)
            {
                ReadOnlyMemory<byte>[] end = operation.HasRange ? [operation.Operand] : [];
                reservations.Reserve(state, operation.Key, id, startTicks, end);
            }
        }
    }

    private void Begin(RegionState state, ReadOnlySpan<WriteOperation> operations, long startTicks, bool applies)
    {
        foreach (ref readonly var operation in operations)
        {
            if (table.On(operation.Key).IsEmpty)
            {
                continue;
            }

            reservations.End(operation.Key, IdOf(state, operation, startTicks), startTicks);
            if (applies && operation.Kind == OperationKind.Add)
            {
                table.Overtake(operation.Key);
            }
        }
    }

    // Equal operations of one client can stand in for each other.
    private UInt128 IdOf(RegionState state, in WriteOperation operation, long startTicks) => startTicks > 0
        ? KeyReservations.IdOf(state, session: operation.ReadsRange ? 1UL : 0, (ulong)startTicks)
        : KeyReservations.IdOf(
            state,
            Session,
            ((ulong)Crc32C.Of(operation.Operand.Span) << 32) | ((ulong)operation.Kind << 16)
                | ((ulong)operation.Condition << 8) | (operation.ReturnsPrevious ? 1UL : 0));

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
