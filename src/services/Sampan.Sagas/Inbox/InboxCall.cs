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

    private readonly InboxTable _table = new(dialect);
    private readonly InboxSetup _setup = new(dialect);
    private readonly InboxGate _gate = new(call, dialect, hasResult: result is not null);

    // What the last attempt has done, for InboxUses.
    private (string Place, string? Record)? _use;

    /// <summary>Whether an attempt has begun the work.</summary>
    public bool HasWorked { get; private set; }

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
                    when (!attempts.HasWorked && dialect.IsConflict(failure) && ++conflicts < ConflictsMax)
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
        if (await _setup.RunAsync(transaction, () => _gate.EnterAsync(transaction)).ConfigureAwait(false)
            is not { } outcome)
        {
            return await WorkAsync(transaction, work).ConfigureAwait(false);
        }

        if (outcome.Answer is not null && _gate.IsDuplicate && call.Uses is not null)
        {
            _use = (PlaceOf(transaction), await InboxTable.ReadTimeAsync(transaction, call).ConfigureAwait(false));
        }

        return outcome;
    }

    private static string PlaceOf(DbTransaction transaction) =>
        $"{transaction.Connection?.DataSource}/{transaction.Connection?.Database}";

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
        HasWorked = true;
        _use = (PlaceOf(transaction), null);
        call.Attempts?.Begin(call);
        await transaction.SaveAsync(Savepoint).ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
            await RequireIntactAsync(transaction).ConfigureAwait(false);
            var answer = await _gate.StoreResultAsync(transaction, result?.Invoke()).ConfigureAwait(false);
            return new InboxOutcome(answer, MustCommit: true);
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
}
