using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>
/// What the outbox must know about a transaction in PostgreSQL before it inserts rows. One query reads all of it,
/// because a round trip costs more than these expressions do.
/// </summary>
/// <param name="Path">The user and the search path, which <see cref="OutboxSchemas"/> compares.</param>
/// <param name="HasTable">Whether the search path has the table.</param>
/// <param name="LockedKeys">The setting in which <see cref="PostgresLocks"/> lists the locked keys.</param>
/// <param name="HasInbox">Whether the search path has the table of the inbox.</param>
internal sealed record PostgresState(string Path, bool HasTable, string? LockedKeys, bool HasInbox)
{
    /// <summary>The columns of the query.</summary>
    public const string Columns = $"{OutboxSchemas.PathColumn} as path, "
        + "to_regclass('sampan_outbox') is not null as has_table, "
        + $"current_setting('{PostgresLocks.Setting}', true) as locked_keys, "
        + "to_regclass('sampan_inbox') is not null as has_inbox";

    /// <summary>Reads the state with a query of its own.</summary>
    public static async Task<PostgresState> ReadAsync(Sql sql)
    {
        var rows = await sql.ReadRowsAsync($"select {Columns}", From).ConfigureAwait(false);
        return rows[0];
    }

    /// <summary>Returns the state in a row that begins with the <see cref="Columns"/>.</summary>
    public static PostgresState From(DbDataReader row) =>
        new(row.GetString(0), row.GetBoolean(1), row.IsDBNull(2) ? null : row.GetString(2), row.GetBoolean(3));
}
