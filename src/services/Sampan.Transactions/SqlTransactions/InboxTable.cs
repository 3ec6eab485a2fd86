using System.Data.Common;
using System.Text;
using Sampan.Inbox;
using static Sampan.Inbox.InboxStates;

namespace Sampan.SqlTransactions;

/// <summary>
/// The table with the calls that took effect. Its name has no schema, so the search path of the connection decides, and
/// a step and its undo see the same table also if only one of them uses Entity Framework Core.
/// </summary>
internal sealed class InboxTable(SqlDialect dialect)
{
    private const string PostgresPlaceSql = "select concat(extract(epoch from pg_postmaster_start_time()), '/', "
        + "current_database(), '/', 'sampan_inbox'::regclass::oid)";

    private const string RowSql = "where saga = @saga and step = @step";
    private const string MySqlPlaceSql = "select concat(@@hostname, '/', @@datadir, '/', database())";

    // One statement saves a round trip. The cleanup can have left the owner of an earlier call with this ID.
    private static readonly string _postgresOwnedSql =
        $"with call as ({SqlDialect.Postgres.InsertInboxSql} returning saga) "
        + "insert into sampan_inbox (saga, step, state) select saga, @owner_step, @owner from call "
        + "on conflict (saga, step) do update set state = excluded.state, time = excluded.time";

    /// <summary>Inserts a row, or replaces its state and its time.</summary>
    public async Task SetAsync(DbTransaction transaction, InboxRow row, string state)
    {
        if (!await TryInsertAsync(transaction, row, state).ConfigureAwait(false))
        {
            var update = $"update sampan_inbox set state = @state, time = {dialect.NowSql} {RowSql}";
            await ExecuteAsync(transaction, row, state, update).ConfigureAwait(false);
        }
    }

    /// <summary>Lets the retention of a row begin again, unless it begins later already.</summary>
    public async Task RenewAsync(DbTransaction transaction, InboxRow row)
    {
        var command = CreateCommand(
            transaction, $"update sampan_inbox set time = {dialect.NowSql} {RowSql} and time < {dialect.NowSql}", row);
        await using (command.ConfigureAwait(false))
        {
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Lets the retention of a row begin at a later time. Every version's cleanup respects that.</summary>
    public static async Task KeepAsync(DbTransaction transaction, InboxRow row, DateTime from)
    {
        var command =
            CreateCommand(transaction, $"update sampan_inbox set time = @kept {RowSql} and time < @kept", row);
        await using (command.ConfigureAwait(false))
        {
            Add(command, "kept", from);
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Inserts a row or changes its state, and returns the new state. Returns null if another transaction has changed
    /// the row meanwhile.
    /// </summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="row">The row.</param>
    /// <param name="change">
    /// Returns the new state for a state, which is null for a new row. The last call counts.
    /// </param>
    public async Task<string?> TryChangeAsync(DbTransaction transaction, InboxRow row, Func<string?, string> change)
    {
        var next = change(null);
        if (await TryInsertAsync(transaction, row, next).ConfigureAwait(false))
        {
            return next;
        }

        if (await ReadAsync(transaction, row).ConfigureAwait(false) is not { } before)
        {
            return null;
        }

        next = change(before);
        if (string.Equals(next, before, StringComparison.Ordinal))
        {
            return next;
        }

        var command = CreateCommand(
            transaction,
            $"update sampan_inbox set state = @state, time = {dialect.NowSql} {RowSql} and state = @before",
            row);
        await using (command.ConfigureAwait(false))
        {
            Add(command, "state", next);
            Add(command, "before", before);
            return await command.ExecuteNonQueryAsync().ConfigureAwait(false) == 1 ? next : null;
        }
    }

    /// <summary>Inserts the row of a step. Returns false if it exists; waits if another call is inserting it.</summary>
    public async Task<bool> TryInsertAsync(DbTransaction transaction, InboxRow row, string state)
    {
        RequireFit(row);
        return await ExecuteAsync(transaction, row, state, dialect.InsertInboxSql).ConfigureAwait(false) == 1;
    }

    /// <summary>The same, and sets the row of its owner if it has inserted the row of the step.</summary>
    public async Task<bool> TryInsertAsync(DbTransaction transaction, InboxRow row, string state, string owner)
    {
        if (dialect != SqlDialect.Postgres)
        {
            var isNew = await TryInsertAsync(transaction, row, state).ConfigureAwait(false);
            if (isNew)
            {
                await SetAsync(transaction, row.OwnerRow(), owner).ConfigureAwait(false);
            }

            return isNew;
        }

        RequireFit(row.OwnerRow());
        var command = CreateCommand(transaction, _postgresOwnedSql, row);
        await using (command.ConfigureAwait(false))
        {
            Add(command, "state", state);
            Add(command, "owner_step", row.OwnerRow().Step);
            Add(command, "owner", owner);
            return await command.ExecuteNonQueryAsync().ConfigureAwait(false) == 1;
        }
    }

    /// <summary>Changes the state of a step that is done. Returns false if there is none.</summary>
    public async Task<bool> TryChangeAsync(DbTransaction transaction, InboxRow row, string state) =>
        await ExecuteAsync(
            transaction,
            row,
            state,
            $"update sampan_inbox set state = @state, time = {dialect.NowSql} "
            + "where saga = @saga and step = @step and state = 'done'").ConfigureAwait(false) == 1;

    /// <summary>
    /// Whether a step has a row. Unlike a query, the attempt to insert one locks no gap of the index.
    /// </summary>
    public async Task<bool> ExistsAsync(DbTransaction transaction, InboxRow row)
    {
        if (!await TryInsertAsync(transaction, row, Undone).ConfigureAwait(false))
        {
            return true;
        }

        const string Delete = "delete from sampan_inbox where saga = @saga and step = @step and state = @state";
        await ExecuteAsync(transaction, row, Undone, Delete).ConfigureAwait(false);
        return false;
    }

    /// <summary>Returns the state of a step, or null.</summary>
    public static async Task<string?> ReadAsync(DbTransaction transaction, InboxRow row)
    {
        var command = CreateCommand(
            transaction, "select state from sampan_inbox where saga = @saga and step = @step", row);
        await using (command.ConfigureAwait(false))
        {
            return (string?)await command.ExecuteScalarAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns which table a transaction uses. The server says so, because two connection strings can lead to one
    /// table, and one connection string can lead to several schemas.
    /// </summary>
    public async Task<InboxPlace> ReadPlaceAsync(DbTransaction transaction)
    {
        if (dialect != SqlDialect.Postgres && dialect != SqlDialect.MySql)
        {
            return new InboxPlace($"{transaction.Connection?.DataSource}/{transaction.Connection?.Database}");
        }

        var command = CreateCommand(transaction, dialect == SqlDialect.Postgres ? PostgresPlaceSql : MySqlPlaceSql);
        await using (command.ConfigureAwait(false))
        {
            return new InboxPlace((string?)await command.ExecuteScalarAsync().ConfigureAwait(false) ?? string.Empty);
        }
    }

    /// <summary>Creates the table if it does not exist.</summary>
    public async Task CreateAsync(DbTransaction transaction)
    {
        var command = CreateCommand(transaction, dialect.CreateInboxSql);
        await using (command.ConfigureAwait(false))
        {
            await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Whether the user of the database lacks a right.</summary>
    public static bool IsForbidden(DbException failure) => failure.SqlState is "42501";

    /// <summary>The error when neither the table can be used nor another one created.</summary>
    public InvalidOperationException Unusable(DbException failure) => new(
        "The table sampan_inbox cannot be used or created in the schema of the connection. "
        + "The connection string can name another schema (in PostgreSQL: Search Path=NAME), or an administrator runs: "
        + $"{dialect.CreateInboxSql} grant select, insert, update, delete on sampan_inbox to USER;",
        failure);

    /// <summary>
    /// Whether the table could not be created because its name is in use: another process may have just created it.
    /// PostgreSQL then finds the table, its row type, or a duplicate key in a catalog.
    /// </summary>
    public static bool IsNameInUse(DbException failure) => failure.SqlState is "42P07" or "42710" or "23505";

    /// <summary>Reads the clock of the database, and returns since when all rows exist.</summary>
    public async Task<DateTime> ReadOldestAsync(DbTransaction transaction)
    {
        var command = CreateCommand(transaction, $"select {dialect.NowSql}");
        await using (command.ConfigureAwait(false))
        {
            var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
            await using (reader.ConfigureAwait(false))
            {
                await reader.ReadAsync().ConfigureAwait(false);
                return reader.GetDateTime(0).AddDays(-DaysKept);
            }
        }
    }

    private static async Task<int> ExecuteAsync(DbTransaction transaction, InboxRow row, string state, string sql)
    {
        var command = CreateCommand(transaction, sql, row);
        await using (command.ConfigureAwait(false))
        {
            Add(command, "state", state);
            return await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        }
    }

    private static DbCommand CreateCommand(DbTransaction transaction, string sql, InboxRow? row = null)
    {
        var connection = transaction.Connection ?? throw new InvalidOperationException("The transaction has ended.");
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        if (row is not null)
        {
            Add(command, "saga", row.Id);
            Add(command, "step", row.Step);
        }

        return command;
    }

    private static void Add<T>(DbCommand command, string name, T value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }

    private void RequireFit(InboxRow row)
    {
        var size = Math.Max(Encoding.UTF8.GetByteCount(row.Id), Encoding.UTF8.GetByteCount(row.Step));
        if (size > dialect.KeyBytesMax)
        {
            throw new InvalidOperationException(
                $"The ID or the step of the call {PlainText.Name($"{row.Id}/{row.Step}")} has {size:N0} bytes; in "
                + $"this database, it can have {dialect.KeyBytesMax:N0}.");
        }
    }
}
