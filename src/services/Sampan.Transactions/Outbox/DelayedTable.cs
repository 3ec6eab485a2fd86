using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>The table <c>sampan_delayed</c>, in which each named message waits until it is due.</summary>
/// <remarks>
/// Replacing, canceling and moving a message all lock its row. So a transaction that has canceled a message knows that
/// it is never sent. Delayed messages have no order, so the move locks no keys.
/// </remarks>
/// <param name="outbox">The outbox on the same connection.</param>
/// <param name="schema">The quoted name of the outbox's schema; null if the connection decides.</param>
internal sealed class DelayedTable(OutboxTable outbox, string? schema = null)
{
    /// <summary>The name of the table.</summary>
    public const string Name = "sampan_delayed";

    private string Table => OutboxTable.Qualify(Name, schema);

    private bool IsMySql => outbox.Dialect == SqlDialect.MySql;

    /// <summary>Stores a message, in place of the one with its name. The tables must exist.</summary>
    public Task StoreAsync(OutboxEntry named)
    {
        var replace = IsMySql ? "on duplicate key update" : "on conflict (name) do update set";
        return outbox.Sql.ExecuteAsync(
            $"insert into {Table} (name, due, topic, message) values (@name, @due, @topic, @message) "
            + $"{replace} due = @due, message = @message",
            ("name", named.HashName()),
            // The time is rounded up, because no message may be early.
            ("due", named.Due.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds()),
            ("topic", named.Topic),
            ("message", named.Write()));
    }

    /// <summary>Deletes the message with the name of an entry. Returns whether there was one.</summary>
    public async Task<bool> DeleteAsync(OutboxEntry named) => await ReadIfPresentAsync(async () =>
        await outbox.Sql.ExecuteAsync($"delete from {Table} where name = @name", ("name", named.HashName()))
            .ConfigureAwait(false)).ConfigureAwait(false) == 1;

    /// <summary>Returns when the first message is due; null if there is none.</summary>
    public async Task<DateTimeOffset?> ReadFirstDueAsync()
    {
        var due = await ReadIfPresentAsync(() => outbox.Sql.ReadNumberAsync($"select min(due) from {Table}"))
            .ConfigureAwait(false);
        return due is { } milliseconds ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
    }

    /// <summary>Moves the first due rows to the outbox, in a transaction. Returns their number.</summary>
    public async Task<int> MoveDueAsync(DateTimeOffset now)
    {
        var locking = outbox.Dialect.HasOneWriter ? string.Empty : " for update skip locked";
        var name = IsMySql ? "convert(name using ascii)" : "name";
        var names = await outbox.Sql.ReadRowsAsync(
            $"select {name} from {Table} where due <= @now order by due limit {OutboxTable.RowsMax}{locking}",
            row => row.GetString(0),
            ("now", now.ToUnixTimeMilliseconds())).ConfigureAwait(false);
        if (names.Count > 0)
        {
            // For a list of names, InnoDB may scan the table, and would then wait for the rows of other transactions.
            (string Name, object Value)[] parameters = [.. names.Select((one, row) => ($"n{Sql.ListOf(row)}", one))];
            var statements = parameters.Select(one => $"from {Table} where name = @{one.Name}").Select(
                row => $"insert into sampan_outbox (topic, message) select topic, message {row}; delete {row}");
            await outbox.Sql.ExecuteAsync(string.Join(';', statements), parameters).ConfigureAwait(false);
        }

        return names.Count;
    }

    private async Task<long?> ReadIfPresentAsync(Func<Task<long?>> read)
    {
        if (outbox.Dialect.CreateDelayedSql.Length == 0 || await outbox.IsMissingAsync(Table).ConfigureAwait(false))
        {
            return null;
        }

        try
        {
            return await read().ConfigureAwait(false);
        }
        catch (DbException failure) when (IsMySql && outbox.Dialect.IsTableMissing(failure))
        {
            return null;
        }
    }
}
