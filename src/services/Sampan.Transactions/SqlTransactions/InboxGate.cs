using System.Data.Common;
using Sampan.Inbox;
using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>Decides with the table of the inbox whether the code of a call runs.</summary>
/// <remarks>
/// Each path begins with an insert, and none reads a row that may be absent. At SERIALIZABLE, such a read locks the gap
/// in the index, into which all new sagas insert, because their UUIDs begin with the time.
/// </remarks>
/// <param name="call">The call.</param>
/// <param name="dialect">The database.</param>
/// <param name="caller">Who asks for the call; null if it is unknown.</param>
internal sealed class InboxGate(InboxCall call, SqlDialect dialect, InboxCaller? caller)
{
    private readonly InboxTable _table = new(dialect);

    private int _slot = InboxCaller.FirstSlot;

    private InboxRow Row => RowOf(call.Step, _slot);

    /// <summary>Records the call. Returns null if its code must run in this transaction.</summary>
    public async Task<InboxOutcome?> EnterAsync(DbTransaction transaction)
    {
        if (call.IsUndo)
        {
            return await EnterUndoAsync(transaction).ConfigureAwait(false);
        }

        if (await TryInsertAsync(transaction, InboxStates.Done).ConfigureAwait(false))
        {
            return null;
        }

        return await RepeatAsync(transaction).ConfigureAwait(false);
    }

    /// <summary>Records the refusal of a step that was rolled back, unless a duplicate has decided meanwhile.</summary>
    public async Task<InboxOutcome> RefuseAsync(DbTransaction transaction, WorkResult refusal)
    {
        if (await TryInsertAsync(transaction, InboxStates.Refused).ConfigureAwait(false))
        {
            return new InboxOutcome(refusal, MustCommit: true);
        }

        return await RepeatAsync(transaction).ConfigureAwait(false);
    }

    /// <summary>Stores the result of an answer, if it has one. Returns the answer that duplicates get too.</summary>
    public async Task<WorkResult> StoreResultAsync(DbTransaction transaction, WorkResult answer)
    {
        var json = call.WriteResult(answer);
        if (json is not null)
        {
            // The cleanup can have left the result of an earlier call with this ID.
            await _table.SetAsync(transaction, Row.ResultRow(), json).ConfigureAwait(false);
        }

        if (call.Keep > TimeSpan.Zero)
        {
            await KeepAsync(transaction, hasResult: json is not null).ConfigureAwait(false);
        }

        return WorkResult.Stored(json);
    }

    // The undo finds the row of its step only through the rows of the earlier slots.
    private async Task KeepAsync(DbTransaction transaction, bool hasResult)
    {
        var now = (await _table.ReadOldestAsync(transaction).ConfigureAwait(false)).AddDays(InboxStates.DaysKept);
        var slots = Enumerable.Range(InboxCaller.FirstSlot, _slot - InboxCaller.FirstSlot + 1);
        var rows = slots.Select(slot => RowOf(call.Step, slot)).SelectMany(row => (InboxRow[])[row, row.OwnerRow()]);
        foreach (var row in hasResult ? rows.Append(Row.ResultRow()) : rows)
        {
            await InboxTable.KeepAsync(transaction, row, now + call.Keep).ConfigureAwait(false);
        }
    }

    // Finds the slot of the call, and inserts its row. Returns false if the row exists.
    private async Task<bool> TryInsertAsync(DbTransaction transaction, string state)
    {
        for (; !await TryTakeSlotAsync(transaction, state).ConfigureAwait(false); _slot++)
        {
            if (await OwnsAsync(transaction, Row).ConfigureAwait(false))
            {
                if (call.IsUndo && caller is not null)
                {
                    // The undo renews the row of its step.
                    await _table.RenewAsync(transaction, Row.OwnerRow()).ConfigureAwait(false);
                }

                return false;
            }

            // A later call finds the next slot only through these two rows, so they must not be deleted before it.
            await _table.RenewAsync(transaction, Row).ConfigureAwait(false);
            await _table.RenewAsync(transaction, Row.OwnerRow()).ConfigureAwait(false);
        }

        return true;
    }

    private Task<bool> TryTakeSlotAsync(DbTransaction transaction, string state) =>
        caller?.RecordFor(_slot) is { } owner
            ? _table.TryInsertAsync(transaction, Row, state, owner)
            : _table.TryInsertAsync(transaction, Row, state);

    private InboxRow RowOf(string step, int slot) => new(call.Id, InboxCaller.NameOfSlot(step, slot));

    private async Task<bool> OwnsAsync(DbTransaction transaction, InboxRow row) => caller is null
        || caller.Owns(await InboxTable.ReadAsync(transaction, row.OwnerRow()).ConfigureAwait(false));

    private async Task<bool> IsConfirmedAsync(DbTransaction transaction)
    {
        for (var slot = InboxCaller.FirstSlot; ; slot++)
        {
            var confirm = RowOf(call.Step + InboxCall.ConfirmSuffix, slot);
            if (!await _table.ExistsAsync(transaction, confirm).ConfigureAwait(false))
            {
                return false;
            }

            if (await OwnsAsync(transaction, confirm).ConfigureAwait(false))
            {
                return true;
            }
        }
    }

    private async Task<InboxOutcome?> EnterUndoAsync(DbTransaction transaction)
    {
        // The undo of a step that has not run. This row also refuses the step if it arrives later.
        if (await TryInsertAsync(transaction, InboxStates.Undone).ConfigureAwait(false))
        {
            await RequireRecentAsync(transaction).ConfigureAwait(false);
            return new InboxOutcome(WorkResult.Done, MustCommit: true);
        }

        if (!await _table.TryChangeAsync(transaction, Row, InboxStates.Undone).ConfigureAwait(false))
        {
            return await RepeatAsync(transaction).ConfigureAwait(false);
        }

        // Only a saga that was restored from a backup can cancel a confirmed reservation.
        if (await IsConfirmedAsync(transaction).ConfigureAwait(false))
        {
            return new InboxOutcome(WorkResult.Refused($"The step {call.Step} is confirmed."), MustCommit: false);
        }

        return null;
    }

    private async Task<InboxOutcome> RepeatAsync(DbTransaction transaction)
    {
        var outcome = AnswerTo(await InboxTable.ReadAsync(transaction, Row).ConfigureAwait(false));
        var canHaveResult = call.Kind is not (InboxCall.Kinds.Message or InboxCall.Kinds.Undo);
        if (canHaveResult && outcome.Answer == WorkResult.Done
            && await InboxTable.ReadAsync(transaction, Row.ResultRow()).ConfigureAwait(false) is { } first)
        {
            return outcome with { Answer = WorkResult.Stored(first) };
        }

        return outcome;
    }

    // Without this, an undo that was repaired after more than 30 days would do nothing, and the saga would end.
    private async Task RequireRecentAsync(DbTransaction transaction)
    {
        var oldest = await _table.ReadOldestAsync(transaction).ConfigureAwait(false);
        if (call.FindStart() is { } start && start < oldest)
        {
            throw new InvalidOperationException(
                $"The saga {call.Id} began before {oldest:u}, and older rows of sampan_inbox may have been deleted. "
                + $"So it is unknown whether the step {call.Step} must be undone.");
        }
    }

    // What a call gets whose row another call has written.
    private InboxOutcome AnswerTo(string? state) => (state, call.IsUndo) switch
    {
        // The row was deleted or replaced between the statements of this call.
        (null, _) or (InboxStates.Done, true) => InboxOutcome.Again,
        (InboxStates.Done, false) or (_, true) => new InboxOutcome(WorkResult.Done, MustCommit: false),
        _ => new InboxOutcome(
            WorkResult.Refused($"The step {call.Step} was {state} by an earlier call."), MustCommit: false),
    };
}
