using System.Data.Common;
using Sampan.Messaging;

namespace Sampan.Outbox;

/// <summary>Inserts messages into the outbox of the database that a transaction uses. Any thread.</summary>
internal sealed class OutboxStore(OutboxRelay relay)
{
    /// <summary>Inserts messages. The result tells the relay about them.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="messages">The messages.</param>
    /// <param name="state">The state of a transaction in PostgreSQL, if the caller has just read it.</param>
    /// <param name="stop">Cancels the statements.</param>
    public async Task<Action> InsertAsync(
        DbTransaction transaction,
        IReadOnlyList<OutgoingMessage> messages,
        PostgresState? state,
        CancellationToken stop)
    {
        var connection = transaction.Connection ?? throw new InvalidOperationException("The transaction has ended.");
        var (source, name) = await FindAsync(connection).ConfigureAwait(false);
        if (source.TenantOf(name, connection) is { } owner)
        {
            foreach (var message in messages)
            {
                message.SetOwner(owner, isNew: source.IsNew(connection));
            }
        }

        foreach (var message in messages)
        {
            message.Root = relay.Root;
        }

        var dialect = source.DialectOf(connection);
        var table = new OutboxTable(connection, transaction, stop, dialect);
        string? schema = null;
        if (dialect == SqlDialect.Postgres)
        {
            state ??= await PostgresState.ReadAsync(table.Sql).ConfigureAwait(false);
            schema = await relay.Schemas.FindAsync(source, name, table.Sql, state, stop).ConfigureAwait(false);
        }

        try
        {
            await table.InsertAsync(messages, schema, state).ConfigureAwait(false);
        }
        catch (DbException failure) when (!table.CreatesInTransaction && dialect.IsTableMissing(failure))
        {
            await source.UseAsync(name, other => new OutboxTable(other, null, stop, dialect).CreateAsync(), stop)
                .ConfigureAwait(false);
            if (dialect != SqlDialect.MySql)
            {
                // An unknown database may have aborted the transaction.
                throw new OutboxCreatedException(failure);
            }

            await table.InsertAsync(messages, schema).ConfigureAwait(false);
        }

        return () => relay.Expect(source, name, messages.Select(message => message.Id));
    }

    private async Task<(IOutboxSource Source, string Name)> FindAsync(DbConnection connection)
    {
        if (Find(connection) is { } known)
        {
            return known;
        }

        await Detached.RunAsync(() =>
        {
            relay.Sources.ToList().ForEach(one => one.Refresh());
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return Find(connection) ?? throw new InvalidOperationException(
            $"No outbox was added for the database {connection.Database} at {connection.DataSource}, so its messages "
            + "would never be sent. The outbox reads the database that the application opens without a tenant, or all "
            + "databases of a shard map. Call AddTransactions for it; a dialect of your own needs CreateOutboxSql.");
    }

    private (IOutboxSource Source, string Name)? Find(DbConnection connection)
    {
        foreach (var source in relay.Sources)
        {
            if (source.Find(connection) is { } name)
            {
                return (source, name);
            }
        }

        return null;
    }
}
