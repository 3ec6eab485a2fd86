using System.Data;
using System.Data.Common;
using System.Globalization;
using Sampan.Inbox;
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

    private const string Aborted = "The code has caught an error of the database, which has aborted the transaction. "
        + "Let the exception pass, return a refusal, or roll back to a savepoint.";

    private readonly SagaCall? _row =
        dialect == SqlDialect.Postgres ? null : new SagaCall(Guid.NewGuid().ToString(), "sampan/sent");

    /// <summary>The transaction.</summary>
    public DbTransaction Transaction => transaction;

    /// <summary>In PostgreSQL, what <see cref="EndAsync"/> has read for the outbox in the same round trip.</summary>
    public PostgresState? FinalState { get; private set; }

    private Sql Statements => transaction.Connection is null
        ? throw new InvalidOperationException(SqlSession.EndedByCode)
        : Sql.In(transaction, stop);

    /// <summary>Sets the number to 0.</summary>
    public async Task BeginAsync()
    {
        if (_row is not null)
        {
            await new InboxTable(dialect.Inbox).TryInsertAsync(transaction, _row, "0").ConfigureAwait(false);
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
            var sql = $"select set_config('sampan.sent', ({SettingSql} + 1)::text, true)::int";
            return await ReadPostgresAsync(sql, row => row.GetInt32(0)).ConfigureAwait(false);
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
            // the savepoint both then and outside of a transaction.
            var end = await ReadPostgresAsync(
                $"savepoint sampan; release savepoint sampan; select {PostgresState.Columns}, {SettingSql} as sent",
                row => (State: PostgresState.From(row), Count: row.GetInt32("sent"))).ConfigureAwait(false);
            FinalState = end.State;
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

    private static (string Name, object Value)[] KeyOf(SagaCall row) => [("saga", row.Saga), ("step", row.Step)];

    private async Task<T> ReadPostgresAsync<T>(string sql, Func<DbDataReader, T> read)
    {
        try
        {
            var rows = await Statements.ReadRowsAsync(sql, read).ConfigureAwait(false);
            return rows[0];
        }
        catch (DbException failure) when (failure.SqlState is "25P02" or "25P01")
        {
            var isAborted = failure.SqlState is "25P02";
            throw new InvalidOperationException(isAborted ? Aborted : SqlSession.EndedByCode, failure);
        }
    }

    private async Task<int> ReadRowAsync(SagaCall row)
    {
        var count = await Statements.ReadNumberAsync($"select state from sampan_inbox {RowSql}", KeyOf(row))
            .ConfigureAwait(false);
        return (int)(count ?? throw new InvalidOperationException(Aborted));
    }
}
