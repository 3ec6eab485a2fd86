using System.Data;
using System.Data.Common;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>The table <c>sampan_outbox</c>, on one open connection.</summary>
/// <remarks>
/// The messages of a key are sent in the order of their commits:
/// <list type="number">
/// <item>A transaction locks the key before it inserts a row, and holds the lock until it ends.</item>
/// <item>So the IDs of a key's rows rise in the order of the commits, and a query sees no gap in them.</item>
/// <item>The relay always reads from the first row, and sends the rows of a key one after the other.</item>
/// </list>
/// </remarks>
internal sealed class OutboxTable(
    DbConnection connection, DbTransaction? transaction, CancellationToken stop, SqlDialect? dialect = null)
{
    /// <summary>How many rows one read returns at most.</summary>
    public const int RowsMax = 256;

    /// <summary>A read ends after the row that reaches this size.</summary>
    public const int CharactersMax = 8 << 20;

    /// <summary>The name of the table.</summary>
    public const string Name = "sampan_outbox";

    /// <summary>The database.</summary>
    public SqlDialect Dialect { get; } = dialect ?? BuiltInDialects.Of(connection);

    /// <summary>Executes other statements on the connection.</summary>
    public Sql Sql { get; } = new(connection, transaction, stop);

    /// <summary>Whether a transaction can create the table. In other databases, that may commit it.</summary>
    public bool CreatesInTransaction => Dialect == SqlDialect.Postgres || Dialect == SqlDialect.Sqlite;

    /// <summary>Returns the name of a table in a schema; null stands for the schema that the connection uses.</summary>
    public static string Qualify(string table, string? schema) => schema is null ? table : $"{schema}.{table}";

    /// <summary>Creates a table in the transaction, if it is missing and the database can do that.</summary>
    /// <param name="name">The name of the table, as the statement has it.</param>
    /// <param name="schema">The quoted name of its schema; null if the connection decides.</param>
    /// <param name="createSql">The statement of the dialect.</param>
    public async Task EnsureAsync(string name, string? schema, string createSql)
    {
        var table = Qualify(name, schema);
        if (!await IsMissingAsync(table).ConfigureAwait(false))
        {
            return;
        }

        // Two transactions that create the table at the same time would conflict.
        if (Dialect == SqlDialect.Postgres)
        {
            await Sql.ExecuteAsync(PostgresLocks.CreationSql).ConfigureAwait(false);
        }

        var sql = createSql.Replace(name, table, StringComparison.Ordinal).TrimEnd(';');
        try
        {
            await Sql.ExecuteAsync(sql).ConfigureAwait(false);
        }
        catch (DbException failure) when (SqlTransactions.InboxTable.IsForbidden(failure))
        {
            var rights = name is Name
                ? $"grant select, insert, delete on {table} to USER; grant usage on {table}_id_seq to USER;"
                : $"grant select, insert, update, delete on {table} to USER;";
            throw new InvalidOperationException(
                $"The user of the database may not create the table {table}. An administrator can run: {sql}; {rights}",
                failure);
        }
    }

    /// <summary>Locks the keys of messages, and inserts them. It creates the table if the transaction can.</summary>
    /// <param name="messages">The messages.</param>
    /// <param name="schema">The quoted name of the table's schema; null if the connection decides.</param>
    /// <param name="state">The state of a transaction in PostgreSQL, if the caller has just read it.</param>
    public async Task InsertAsync(IReadOnlyList<OutboxEntry> messages, string? schema, PostgresState? state = null)
    {
        var table = Qualify(Name, schema);
        if (schema is not null || state is not { HasTable: true })
        {
            await EnsureAsync(Name, schema, Dialect.CreateOutboxSql).ConfigureAwait(false);
        }

        // PostgreSQL gets its locks in one round trip with the first row. It executes the statements in order, so the
        // row still gets its ID under the locks.
        var locks = new KeyLocks(messages);
        var lockSql = string.Empty;
        if (Dialect == SqlDialect.Postgres)
        {
            state ??= await PostgresState.ReadAsync(Sql).ConfigureAwait(false);
            lockSql = await PostgresLocks.PrepareAsync(Sql, locks, state).ConfigureAwait(false);
            if (PostgresKeyRows.AreNeeded(transaction, locks))
            {
                if (!state.HasInbox)
                {
                    await EnsureAsync("sampan_inbox", schema: null, Dialect.CreateInboxSql).ConfigureAwait(false);
                }

                lockSql += $"{PostgresKeyRows.WriteSql(locks, condition: "true")};";
            }
        }
        else
        {
            await LockAsync(locks).ConfigureAwait(false);
        }

        foreach (var message in messages)
        {
            await Sql.ExecuteAsync(
                $"{lockSql}insert into {table} (topic, message) values (@topic, @message)",
                ("topic", message.Topic),
                ("message", message.Write())).ConfigureAwait(false);
            lockSql = string.Empty;
        }
    }

    /// <summary>
    /// Does what <see cref="InsertAsync"/> does in one round trip to PostgreSQL, if a condition holds. The tables must
    /// exist, and the transaction must lock no further keys. Returns false if nothing was done.
    /// </summary>
    public async Task<bool> TryInsertIfAsync(
        IReadOnlyList<OutboxEntry> messages, KeyLocks locks, string condition, (string, object) parameter)
    {
        List<string> statements = [];
        List<(string, object)> parameters = [parameter];
        foreach (var (row, message) in messages.Index())
        {
            // The locks are the source of the first row, so it gets its ID under them.
            var source = row == 0 && locks.Keys.Count > 0
                ? $"from (select {PostgresLocks.CallsFor(locks)} where {condition}) locks"
                : $"where {condition}";
            var number = Sql.ListOf(row);
            statements.Add($"insert into sampan_outbox (topic, message) select @t{number}, @m{number} {source}");
            parameters.Add(($"t{number}", message.Topic));
            parameters.Add(($"m{number}", message.Write()));
        }

        if (PostgresKeyRows.AreNeeded(transaction, locks))
        {
            statements.Add(PostgresKeyRows.WriteSql(locks, condition));
        }

        return await Sql.ExecuteAsync(string.Join(';', statements), [.. parameters]).ConfigureAwait(false) > 0;
    }

    /// <summary>Returns the lowest and the highest ID; null without rows. Outside of a transaction only.</summary>
    public async Task<(long First, long Last)?> ReadBoundsAsync()
    {
        // PostgreSQL would log the failure of the query.
        if (await IsMissingAsync(Name).ConfigureAwait(false))
        {
            return null;
        }

        try
        {
            var rows = await Sql.ReadRowsAsync<(long, long)?>(
                "select (select min(id) from sampan_outbox), (select max(id) from sampan_outbox)",
                row => row.IsDBNull(0) ? null : (row.GetInt64(0), row.GetInt64(1))).ConfigureAwait(false);
            return rows[0];
        }
        catch (DbException failure) when (Dialect.IsTableMissing(failure))
        {
            return null;
        }
    }

    /// <summary>Reads the IDs of the first rows. It is one query, so it sees no gap in the rows of a key.</summary>
    public Task<List<long>> ReadIdsAsync(int count) =>
        Sql.ReadNumbersAsync($"select id from sampan_outbox order by id {Dialect.Limit(count)}");

    /// <summary>Reads rows in the order of their IDs, up to <see cref="CharactersMax"/>.</summary>
    public async Task<List<SqlOutboxRow>> ReadAsync(IReadOnlyList<long> ids)
    {
        List<SqlOutboxRow> rows = [];
        var size = 0;
        if (ids.Count > 0)
        {
            var query = $"select id, topic, message from sampan_outbox where id in ({Sql.ListOf(ids)}) order by id";
            await Sql.VisitAsync(query, Add).ConfigureAwait(false);
        }

        return rows;

        bool Add(DbDataReader row)
        {
            var text = row.GetString(2);
            rows.Add(new(row.GetInt64(0), row.GetString(1), text.Length, OutboxEntry.Parse(text)));
            size += text.Length;
            return size < CharactersMax;
        }
    }

    /// <summary>Deletes rows whose messages the cluster has acknowledged.</summary>
    /// <remarks>
    /// For a list of IDs, a database may scan the table. Unlike PostgreSQL and SQLite, InnoDB would then wait for the
    /// row of any open transaction. So other databases get one statement for each row.
    /// </remarks>
    public async Task DeleteAsync(IReadOnlyList<long> ids)
    {
        if (ids.Count == 0)
        {
            return;
        }

        if (Dialect == SqlDialect.Postgres || Dialect == SqlDialect.Sqlite)
        {
            await Sql.ExecuteAsync($"delete from sampan_outbox where id in ({Sql.ListOf(ids)})").ConfigureAwait(false);
            return;
        }

        if (transaction is not null)
        {
            await DeleteEachAsync(Sql, ids).ConfigureAwait(false);
            return;
        }

        // One commit serves all rows. This level does not lock the gap of a row that another instance has deleted.
        var own = await connection.BeginTransactionAsync(IsolationLevel.ReadCommitted, stop).ConfigureAwait(false);
        await using var ending = own.ConfigureAwait(false);
        await DeleteEachAsync(Sql.In(own, stop), ids).ConfigureAwait(false);
        await own.CommitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Whether a table is missing. It asks only the databases that create tables in a transaction.</summary>
    public async Task<bool> IsMissingAsync(string table)
    {
        if (!CreatesInTransaction)
        {
            return false;
        }

        var query = Dialect == SqlDialect.Postgres
            ? "select (to_regclass(@name) is null)::int"
            : "select count(*) = 0 from sqlite_master where name = @name";
        return await Sql.ReadNumberAsync(query, ("name", table)).ConfigureAwait(false) == 1;
    }

    private async Task DeleteEachAsync(Sql sql, IReadOnlyList<long> ids)
    {
        var statementsMax = Dialect == SqlDialect.MySql ? RowsMax : 1;
        var deletions = ids.Select(id => $"delete from sampan_outbox where id = {Sql.ListOf(id)}");
        foreach (var statements in deletions.Chunk(statementsMax))
        {
            await sql.ExecuteAsync(string.Join(';', statements)).ConfigureAwait(false);
        }
    }

    private async Task LockAsync(KeyLocks locks)
    {
        if (locks.Keys.Count == 0 || Dialect.LockSql is not { } lockSql)
        {
            return;
        }

        if (Dialect == SqlDialect.MySql)
        {
            await MySqlKeys.LockAsync(Sql, locks).ConfigureAwait(false);
        }
        else
        {
            // A database has room for a limited number of locks, so its keys share them.
            foreach (var bucket in locks.Buckets)
            {
                await Sql.ExecuteAsync(lockSql, ("key", bucket)).ConfigureAwait(false);
            }
        }
    }
}
