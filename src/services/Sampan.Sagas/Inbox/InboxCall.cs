using System.Data;
using System.Data.Common;
using System.Transactions;
using IsolationLevel = System.Data.IsolationLevel;

namespace Sampan.Inbox;

/// <summary>
/// Executes one call in the database of a service. Each attempt has a transaction of its own, so that a call that
/// waited for another one sees what it stored.
/// </summary>
/// <param name="call">The call.</param>
/// <param name="dialect">The database.</param>
/// <param name="result">Returns the answer after the work has run; null if the step has no result.</param>
internal sealed class InboxCall(SagaCall call, InboxDialect dialect, Func<SagaAnswer>? result)
{
    private const int ConflictsMax = 10;
    private const string Savepoint = "sampan_inbox";

    private static readonly InboxOutcome _again = new(Answer: null, MustCommit: false);

    private readonly InboxTable _table = new(dialect);
    private bool _hasWorked;
    private bool _isTableMissing;
    private bool _wasTableCreated;
    private DbException? _nameInUse;

    // What the last attempt has done, for InboxUses.
    private (string Place, string? Record)? _use;

    /// <summary>Executes a call by the transactions of a connection.</summary>
    public static async Task<SagaAnswer> ExecuteAsync(
        SagaCall call, bool isUndo, DbConnection connection, Func<DbTransaction, Task> work, Func<SagaAnswer>? result)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ArgumentNullException.ThrowIfNull(work);
        if (call.Begin(isUndo) is { } mistake)
        {
            return call.Report(SagaAnswer.Wrong(mistake));
        }

        RequireNoTransaction(isOpen: false);
        var wasClosed = connection.State == ConnectionState.Closed;
        if (wasClosed)
        {
            await connection.OpenAsync().ConfigureAwait(false);
        }

        try
        {
            var dialect = call.Dialect ?? InboxDialect.Of(connection);
            var attempts = new InboxCall(call, dialect, result);
            var conflicts = 0;
            while (true)
            {
                try
                {
                    if (await attempts.TryAsync(connection, work).ConfigureAwait(false) is { } answer)
                    {
                        return attempts.Report(answer);
                    }
                }
                catch (DbException failure)
                    when (!attempts._hasWorked && dialect.IsConflict(failure) && ++conflicts < ConflictsMax)
                {
                    // In MySQL, calls that wait for the same row deadlock if its transaction is rolled back.
                }
            }
        }
        finally
        {
            if (wasClosed)
            {
                await connection.CloseAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Throws if a transaction is open, because it could roll back what the answer promises.</summary>
    /// <param name="isOpen">Whether the caller has found one.</param>
    public static void RequireNoTransaction(bool isOpen)
    {
        if (isOpen || Transaction.Current is not null)
        {
            throw new InvalidOperationException(
                "A transaction is open. The inbox commits one of its own before the saga gets the answer, so call it "
                + "without a transaction.");
        }
    }

    /// <summary>Reports the answer of the last attempt, after its transaction has ended.</summary>
    public SagaAnswer Report(SagaAnswer answer)
    {
        if (answer.IsDone && _use is var (place, record))
        {
            call.Uses?.Add(call, place, record);
        }

        return call.Report(answer);
    }

    /// <summary>
    /// Makes an attempt in a new transaction, which the caller then commits or rolls back. Without an answer, another
    /// attempt is necessary.
    /// </summary>
    public async Task<InboxOutcome> TryAsync(DbTransaction transaction, Func<Task> work)
    {
        if (_isTableMissing && !_wasTableCreated)
        {
            _wasTableCreated = true;
            return await CreateTableAsync(transaction).ConfigureAwait(false);
        }

        bool isFirst;
        try
        {
            isFirst = call.IsUndo
                ? await _table.TryChangeAsync(transaction, call, InboxTable.Undone).ConfigureAwait(false)
                : await _table.TryInsertAsync(transaction, call, InboxTable.Done).ConfigureAwait(false);
        }
        catch (DbException failure) when (!_wasTableCreated && dialect.IsTableMissing(failure))
        {
            _isTableMissing = true;
            return _again;
        }
        catch (DbException failure) when (_nameInUse is not null && dialect.IsTableMissing(failure))
        {
            throw _table.Unusable(_nameInUse);
        }
        catch (DbException failure) when (InboxTable.IsForbidden(failure))
        {
            throw _table.Unusable(failure);
        }

        if (isFirst)
        {
            // Only a saga that was restored from a backup can cancel a confirmed reservation.
            var confirm = new SagaCall(call.Saga, $"{call.Step}.confirm");
            return call.IsUndo && await InboxTable.ReadAsync(transaction, confirm).ConfigureAwait(false) is not null
                ? new InboxOutcome(SagaAnswer.Refused($"The step {call.Step} is confirmed."), MustCommit: false)
                : await WorkAsync(transaction, work).ConfigureAwait(false);
        }

        // The undo of a step that has not run. This row also refuses the step if it arrives later.
        if (call.IsUndo
            && await _table.TryInsertAsync(transaction, call, InboxTable.Undone).ConfigureAwait(false))
        {
            await RequireRecentAsync(transaction).ConfigureAwait(false);
            return new InboxOutcome(SagaAnswer.Done, MustCommit: true);
        }

        return await RepeatAsync(transaction).ConfigureAwait(false);
    }

    private static string PlaceOf(DbTransaction transaction) =>
        $"{transaction.Connection?.DataSource}/{transaction.Connection?.Database}";

    private async Task<InboxOutcome> RepeatAsync(DbTransaction transaction)
    {
        var outcome = AnswerTo(await InboxTable.ReadAsync(transaction, call).ConfigureAwait(false));
        if (call.Uses is not null)
        {
            _use = (PlaceOf(transaction), await InboxTable.ReadTimeAsync(transaction, call).ConfigureAwait(false));
        }

        return result is not null && outcome.Answer == SagaAnswer.Done
            && await InboxTable.ReadAsync(transaction, InboxTable.ResultRowOf(call)).ConfigureAwait(false) is { } first
                ? outcome with { Answer = SagaAnswer.DoneWithJson(_ => first) }
                : outcome;
    }

    private async Task<SagaAnswer?> TryAsync(DbConnection connection, Func<DbTransaction, Task> work)
    {
        var transaction = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            var outcome = await TryAsync(transaction, () => WorkResult.AwaitAsync(call, work(transaction)))
                .ConfigureAwait(false);
            if (outcome.MustCommit)
            {
                await transaction.CommitAsync().ConfigureAwait(false);
            }

            return outcome.Answer;
        }
    }

    private async Task<InboxOutcome> WorkAsync(DbTransaction transaction, Func<Task> work)
    {
        (_hasWorked, _use) = (true, (PlaceOf(transaction), null));
        call.Attempts?.Begin(call);
        await transaction.SaveAsync(Savepoint).ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
            await RequireIntactAsync(transaction).ConfigureAwait(false);
            return new InboxOutcome(await StoreResultAsync(transaction).ConfigureAwait(false), MustCommit: true);
        }
        catch (SagaRefusedException refusal)
        {
            // The saga repeats refused undos and final steps, so these may take effect later.
            var isStored = !call.IsUndo && !call.IsFinal;
            if (isStored)
            {
                await transaction.RollbackAsync(Savepoint).ConfigureAwait(false);
                await _table.TryChangeAsync(transaction, call, InboxTable.Refused).ConfigureAwait(false);
            }

            return new InboxOutcome(SagaAnswer.Refused(refusal.Message), isStored);
        }
    }

    private async Task<SagaAnswer> StoreResultAsync(DbTransaction transaction)
    {
        if (call.WriteResult(result?.Invoke()) is not { } json)
        {
            return SagaAnswer.Done;
        }

        await _table.TryInsertAsync(transaction, InboxTable.ResultRowOf(call), json).ConfigureAwait(false);
        return SagaAnswer.DoneWithJson(_ => json);
    }

    // After an error, PostgreSQL turns the commit into a rollback without reporting it. Other commands fail instead.
    private static async Task RequireIntactAsync(DbTransaction transaction)
    {
        try
        {
            await transaction.ReleaseAsync(Savepoint).ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState is "25P02")
        {
            throw new InvalidOperationException(
                "The work caught an error of the database, which has aborted the transaction, so nothing was stored. "
                + "Let the exception pass, throw a SagaRefusedException, or roll back to a savepoint of the work.",
                failure);
        }
    }

    // Without this, an undo that was repaired after more than 30 days would do nothing, and the saga would end.
    private async Task RequireRecentAsync(DbTransaction transaction)
    {
        var oldest = await _table.ReadOldestAsync(transaction).ConfigureAwait(false);
        if (call.FindStart() is { } start && start < oldest)
        {
            throw new InvalidOperationException(
                $"The saga {call.Saga} began before {oldest:u}, and older rows of sampan_inbox may have been deleted. "
                + $"So it is unknown whether the step {call.Step} must be undone.");
        }
    }

    // What a call gets whose row another call has written.
    private InboxOutcome AnswerTo(string? state) => (state, call.IsUndo) switch
    {
        // The row was deleted, or the step was committed between the two statements of its undo.
        (null, _) or (InboxTable.Done, true) => _again,
        (InboxTable.Done, false) or (_, true) => new InboxOutcome(SagaAnswer.Done, MustCommit: false),
        _ => new InboxOutcome(
            SagaAnswer.Refused($"The step {call.Step} was {state} by an earlier call."), MustCommit: false),
    };

    private async Task<InboxOutcome> CreateTableAsync(DbTransaction transaction)
    {
        try
        {
            await _table.CreateAsync(transaction).ConfigureAwait(false);
            return new InboxOutcome(Answer: null, MustCommit: true);
        }
        catch (DbException failure) when (InboxTable.IsNameInUse(failure))
        {
            _nameInUse = failure;
            return _again;
        }
        catch (DbException failure) when (!failure.IsTransient)
        {
            throw _table.Unusable(failure);
        }
    }
}
