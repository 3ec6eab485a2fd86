using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Transactional;

namespace Sampan.Outbox;

/// <summary>Stores messages in the database that a transaction uses. Any thread.</summary>
internal sealed class OutboxStore(IServiceProvider services)
{
    // A statement can have 65,535 parameters.
    private const int StatementsMax = 1000;

    private readonly OutboxRelay _relay = services.GetRequiredService<OutboxRelay>();

    /// <summary>Inserts messages. The result tells the relay about them.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="messages">The messages.</param>
    /// <param name="state">The state of a transaction in PostgreSQL, if the caller has just read it.</param>
    /// <param name="stop">Cancels the statements.</param>
    public async Task<Action> InsertAsync(
        DbTransaction transaction, IReadOnlyList<OutboxEntry> messages, PostgresState? state, CancellationToken stop)
    {
        var (source, name, table) = await OpenAsync(transaction, messages, stop).ConfigureAwait(false);
        string? schema = null;
        if (table.Dialect == SqlDialect.Postgres)
        {
            state ??= await PostgresState.ReadAsync(table.Sql).ConfigureAwait(false);
            schema = await _relay.Schemas.FindAsync(source, name, table.Sql, state, stop).ConfigureAwait(false);
            _relay.Schemas.SetUsual(source, name, schema is null && state.HasTable ? state : null);
        }

        try
        {
            await table.InsertAsync(messages, schema, state).ConfigureAwait(false);
        }
        catch (DbException failure) when (!table.CreatesInTransaction && table.Dialect.IsTableMissing(failure))
        {
            await CreateAsync(source, name, table.Dialect.CreateOutboxSql, stop).ConfigureAwait(false);
            if (table.Dialect != SqlDialect.MySql)
            {
                // An unknown database may have aborted the transaction.
                throw new OutboxChangedException(failure);
            }

            await table.InsertAsync(messages, schema).ConfigureAwait(false);
        }

        return () => _relay.Expect(source, name, messages.Select(message => message.Id));
    }

    /// <summary>
    /// Like <see cref="InsertAsync"/> at the end of a transaction in PostgreSQL, but without reading its state first.
    /// Returns null if a condition does not hold, or if that state is not the usual one.
    /// </summary>
    public async Task<Action?> TryInsertIfAsync(
        DbTransaction transaction, IReadOnlyList<OutboxEntry> messages, string condition, CancellationToken stop)
    {
        if (Find(ConnectionOf(transaction)) is not var (known, database)
            || _relay.Schemas.UsualOf(known, database) is not { } usual)
        {
            return null;
        }

        var locks = new KeyLocks(messages);
        var lacksInbox = !usual.HasInbox && PostgresKeyRows.AreNeeded(transaction, locks);
        if (lacksInbox || locks.Keys.Count > PostgresLocks.KeyLocksMax || messages.Count > StatementsMax)
        {
            return null;
        }

        var (source, name, table) = await OpenAsync(transaction, messages, stop).ConfigureAwait(false);
        try
        {
            var isUsual = $"{condition} and {OutboxSchemas.PathColumn} = @path";
            return await table.TryInsertIfAsync(messages, locks, isUsual, ("path", usual.Path)).ConfigureAwait(false)
                ? () => _relay.Expect(source, name, messages.Select(message => message.Id))
                : null;
        }
        catch (DbException failure) when (table.Dialect.IsTableMissing(failure))
        {
            _relay.Schemas.SetUsual(source, name, state: null);
            throw new OutboxChangedException(failure);
        }
    }

    /// <summary>Stores a named message, in place of an earlier one. The result tells the relay about it.</summary>
    public async Task<Action> ScheduleAsync(DbTransaction transaction, OutboxEntry named, CancellationToken stop)
    {
        var (source, name, table) = await OpenAsync(transaction, [named], stop).ConfigureAwait(false);
        var dialect = table.Dialect;
        if (dialect.CreateDelayedSql.Length == 0)
        {
            throw new InvalidOperationException(
                $"The message for {named.Topic} has a Name, which needs PostgreSQL, MySQL, MariaDB or SQLite.");
        }

        var schema = await FindSchemaAsync(source, name, table, stop).ConfigureAwait(false);
        await table.EnsureAsync(OutboxTable.Name, schema, dialect.CreateOutboxSql).ConfigureAwait(false);
        await table.EnsureAsync(DelayedTable.Name, schema, dialect.CreateDelayedSql).ConfigureAwait(false);
        var delayed = new DelayedTable(table, schema);
        try
        {
            await delayed.StoreAsync(named).ConfigureAwait(false);
        }
        catch (DbException failure) when (!table.CreatesInTransaction && dialect.IsTableMissing(failure))
        {
            await CreateAsync(source, name, $"{dialect.CreateOutboxSql}; {dialect.CreateDelayedSql}", stop)
                .ConfigureAwait(false);
            await delayed.StoreAsync(named).ConfigureAwait(false);
        }

        return () => _relay.Timers.Plan(source, name, named.Due);
    }

    /// <summary>Deletes the waiting message with the name of an entry. Returns whether there was one.</summary>
    public async Task<bool> CancelAsync(DbTransaction transaction, OutboxEntry named, CancellationToken stop)
    {
        var (source, name, table) = await OpenAsync(transaction, [named], stop).ConfigureAwait(false);
        var schema = await FindSchemaAsync(source, name, table, stop).ConfigureAwait(false);
        return await new DelayedTable(table, schema).DeleteAsync(named).ConfigureAwait(false);
    }

    private static DbConnection ConnectionOf(DbTransaction transaction) =>
        transaction.Connection ?? throw new InvalidOperationException("The transaction has ended.");

    // This is not a part of the current transaction, whose context would be refused on a second connection.
    private static async Task CreateAsync(IOutboxSource source, string name, string sql, CancellationToken stop)
    {
        CurrentTransaction.Enter(transaction: null);
        await source.UseAsync(name, other => new Sql(other, transaction: null, stop).ExecuteAsync(sql), stop)
            .ConfigureAwait(false);
    }

    // Finds the outbox of a transaction, and gives the messages its tenant and its environment.
    private async Task<(IOutboxSource Source, string Name, OutboxTable Table)> OpenAsync(
        DbTransaction transaction, IReadOnlyList<OutboxEntry> messages, CancellationToken stop)
    {
        if (services.GetService<RecordedEntries>() is null)
        {
            // Without a cluster, no relay would ever send the rows. In a test, they stay in their table.
            TransactionServices.ClusterOf(services);
        }

        var connection = ConnectionOf(transaction);
        var (source, name) = await FindAsync(connection).ConfigureAwait(false);
        var owner = source.TenantOf(name, connection);
        foreach (var message in messages)
        {
            message.Root = _relay.Root;
            if (owner is not null)
            {
                message.SetOwner(owner, isNew: source.IsNew(connection));
            }
        }

        return (source, name, new OutboxTable(connection, transaction, stop, source.DialectOf(connection)));
    }

    private async Task<string?> FindSchemaAsync(
        IOutboxSource source, string name, OutboxTable table, CancellationToken stop)
    {
        if (table.Dialect != SqlDialect.Postgres)
        {
            return null;
        }

        var state = await PostgresState.ReadAsync(table.Sql).ConfigureAwait(false);
        return await _relay.Schemas.FindAsync(source, name, table.Sql, state, stop).ConfigureAwait(false);
    }

    private async Task<(IOutboxSource Source, string Name)> FindAsync(DbConnection connection)
    {
        if (Find(connection) is { } known)
        {
            return known;
        }

        await Detached.RunAsync(() =>
        {
            _relay.Sources.ToList().ForEach(one => one.Refresh());
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return Find(connection) ?? throw new InvalidOperationException(
            $"No outbox was added for the database {connection.Database} at {connection.DataSource}, so its messages "
            + "would never be sent. The outbox reads the database that the application opens without a tenant, or all "
            + "databases of a shard map. Call AddTransactions for it; a dialect of your own needs CreateOutboxSql.");
    }

    private (IOutboxSource Source, string Name)? Find(DbConnection connection)
    {
        foreach (var source in _relay.Sources)
        {
            if (source.Find(connection) is { } name)
            {
                return (source, name);
            }
        }

        return null;
    }
}
