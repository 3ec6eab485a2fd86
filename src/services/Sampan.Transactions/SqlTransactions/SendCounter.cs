using System.Data;
using System.Data.Common;
using System.Globalization;
using Sampan.Outbox;

namespace Sampan.SqlTransactions;

/// <summary>
/// A number inside a transaction, which a rollback to a savepoint restores. It also shows whether the transaction is
/// still the one that Sampan has begun. It is not thread-safe.
/// </summary>
/// <remarks>
/// The number is a row of the inbox, which is deleted before the commit. In PostgreSQL, it is a local setting instead,
/// because reading a row locks its page of the index, and would make serializable transactions conflict.
/// </remarks>
internal sealed class SendCounter(DbTransaction transaction, SqlDialect dialect, CancellationToken stop)
{
    private const string SettingSql = "coalesce(nullif(current_setting('sampan.sent', true), ''), '0')::int";
    private const string RowSql = "where saga = @saga and step = @step";
    private const int NoSuchSavepoint = 1305;

    // The first key of the shared locks that mark a first message. It spells "sent".
    private const int MarkKey = 0x73656E74;

    private const string Aborted = "The code has caught an error of the database, which has aborted the transaction. "
        + "Let the exception pass, return a refusal, or roll back to a savepoint.";

    private const string Reset = "The code has reset the settings of its connection after a send, which would discard "
        + "its messages. Reset single settings instead of running RESET ALL.";

    private static readonly string _firstSendSql =
        $"select txid_current(), set_config('sampan.sent', '1', true), pg_advisory_xact_lock_shared({MarkKey}, 1)";

    private readonly InboxRow? _row =
        dialect == SqlDialect.Postgres ? null : new InboxRow(Guid.NewGuid().ToString(), "sampan/sent");

    // In PostgreSQL, the ID of the transaction at its first remaining message, and the second key of that one's mark.
    private (long Transaction, int Mark)? _first;
    private int _increments;

    /// <summary>The transaction.</summary>
    public DbTransaction Transaction => transaction;

    /// <summary>In PostgreSQL, what <see cref="EndAsync"/> has read for the outbox in the same round trip.</summary>
    public PostgresState? FinalState { get; private set; }

    private Sql Statements => transaction.Connection is null
        ? throw new InvalidOperationException(SqlSession.EndedByCode)
        : Sql.In(transaction, stop);

    /// <summary>Waits for statements, and explains the errors that PostgreSQL has for a broken transaction.</summary>
    public static async Task<T> ExplainAsync<T>(Task<T> statements)
    {
        try
        {
            return await statements.ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.SqlState is "25P02" or "25P01")
        {
            var isAborted = failure.SqlState is "25P02";
            throw new InvalidOperationException(isAborted ? Aborted : SqlSession.EndedByCode, failure);
        }
    }

    /// <summary>
    /// Returns SQL that holds if the number has a value above 0. If it holds, <see cref="EndAsync"/> is not needed. It
    /// is null if the number is a row.
    /// </summary>
    public string? ConditionFor(int count) => _row is null && transaction.Connection is not null
        ? string.Create(CultureInfo.InvariantCulture, $"current_setting('sampan.sent', true) = '{count}'")
        : null;

    /// <summary>Sets the number to 0.</summary>
    public async Task BeginAsync()
    {
        if (_row is not null)
        {
            await new InboxTable(dialect).TryInsertAsync(transaction, _row, "0").ConfigureAwait(false);
        }

        // MySQL accepts further statements after a commit by the code. Only the lack of this savepoint reveals it.
        if (dialect == SqlDialect.MySql)
        {
            await Statements.ExecuteAsync("savepoint sampan").ConfigureAwait(false);
        }
    }

    /// <summary>Adds 1, and returns the number.</summary>
    public async Task<int> IncrementAsync()
    {
        if (_row is null)
        {
            return await IncrementSettingAsync().ConfigureAwait(false);
        }

        var count = await ReadRowAsync(_row).ConfigureAwait(false) + 1;
        await Statements.ExecuteAsync(
            $"update sampan_inbox set state = @state {RowSql}",
            [("state", count.ToString(CultureInfo.InvariantCulture)), .. KeyOf(_row)]).ConfigureAwait(false);
        return count;
    }

    /// <summary>Returns the number, and removes it. Throws if the transaction has ended or is aborted.</summary>
    public async Task<int> EndAsync()
    {
        if (_row is null)
        {
            // PostgreSQL would turn the commit of an aborted transaction into a rollback, without an error. It refuses
            // every statement then, and the savepoint also outside of a transaction. After a send, the lost setting
            // reveals that.
            var probe = _first is null ? "savepoint sampan; release savepoint sampan; " : string.Empty;
            var end = await ReadPostgresAsync(
                $"{probe}select {PostgresState.Columns}, {SettingSql} as sent",
                row => (State: PostgresState.From(row), Count: row.GetInt32("sent"))).ConfigureAwait(false);
            FinalState = end.State;
            if (end.Count == 0)
            {
                await RequireRollbackOfFirstAsync().ConfigureAwait(false);
            }

            return end.Count;
        }

        var count = await ReadRowAsync(_row).ConfigureAwait(false);
        var release = dialect == SqlDialect.MySql ? "; release savepoint sampan" : string.Empty;
        try
        {
            await Statements.ExecuteAsync($"delete from sampan_inbox {RowSql}{release}", KeyOf(_row))
                .ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.Data["Server Error Code"] is NoSuchSavepoint)
        {
            throw new InvalidOperationException(SqlSession.EndedByCode, failure);
        }

        return count;
    }

    private static (string Name, object Value)[] KeyOf(InboxRow row) => [("saga", row.Id), ("step", row.Step)];

    private async Task<int> IncrementSettingAsync()
    {
        var mark = ++_increments;
        if (mark == 1)
        {
            // Most transactions send one message, and this statement is cheaper to plan.
            var first = await ReadPostgresAsync(_firstSendSql, row => row.GetInt64(0)).ConfigureAwait(false);
            _first = (first, mark);
            return 1;
        }

        var (count, id) = await ReadPostgresAsync(
            $"select n, txid_current(), case when n = 1 then pg_advisory_xact_lock_shared({MarkKey}, @mark)::text end "
            + $"from set_config('sampan.sent', ({SettingSql} + 1)::text, true) as t, cast(t as int) as n",
            row => (row.GetInt32(0), row.GetInt64(1)),
            ("mark", mark)).ConfigureAwait(false);
        if (count == 1)
        {
            await RequireRollbackOfFirstAsync().ConfigureAwait(false);
            _first = (id, mark);
        }

        return count;
    }

    // The setting also vanishes after RESET ALL, and after a commit. Only a rollback releases the mark of the first
    // message, and keeps the transaction.
    private async Task RequireRollbackOfFirstAsync()
    {
        if (_first is not var (id, mark))
        {
            return;
        }

        var (currentId, isMarked) = await ReadPostgresAsync(
            "select txid_current(), exists (select from pg_locks where locktype = 'advisory' "
            + $"and pid = pg_backend_pid() and classid = {MarkKey} and objid::bigint = @mark and objsubid = 2)",
            row => (row.GetInt64(0), row.GetBoolean(1)),
            ("mark", mark)).ConfigureAwait(false);
        if (currentId != id || isMarked)
        {
            throw new InvalidOperationException(currentId != id ? SqlSession.EndedByCode : Reset);
        }
    }

    private async Task<T> ReadPostgresAsync<T>(
        string sql, Func<DbDataReader, T> read, params (string Name, object Value)[] parameters)
    {
        var rows = await ExplainAsync(Statements.ReadRowsAsync(sql, read, parameters)).ConfigureAwait(false);
        return rows[0];
    }

    private async Task<int> ReadRowAsync(InboxRow row)
    {
        var count = await Statements.ReadNumberAsync($"select state from sampan_inbox {RowSql}", KeyOf(row))
            .ConfigureAwait(false);
        return (int)(count ?? throw new InvalidOperationException(Aborted));
    }
}
