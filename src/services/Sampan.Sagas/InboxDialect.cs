using System.Data;
using System.Data.Common;

namespace Sampan;

/// <summary>
/// What differs between the databases of the inbox. PostgreSQL, SQLite and MySQL are recognized by the connection. For
/// another database, pass a dialect to <see cref="SagaCall.WithDialect"/>. Its driver must support savepoints and
/// parameters such as <c>@saga</c>.
/// </summary>
public sealed record InboxDialect
{
    /// <summary>PostgreSQL and SQLite.</summary>
    public static InboxDialect Default { get; } = new()
    {
        CreateTableSql = SagaInbox.CreateTableSql,
        InsertSql = "insert into sampan_inbox (saga, step, state) values (@saga, @step, @state) on conflict do nothing",
        NowSql = "current_timestamp",
        IsTableMissing = failure => failure.SqlState is "42P01"
            || failure.Message.Contains("no such table: sampan_inbox", StringComparison.Ordinal),
    };

    /// <summary>MySQL and MariaDB, with the driver MySqlConnector.</summary>
    public static InboxDialect MySql { get; } = new()
    {
        // Keys are binary, because the usual collations ignore case.
        CreateTableSql =
            """
            create table if not exists sampan_inbox (
                saga varbinary(750) not null,
                step varbinary(750) not null,
                state mediumtext character set utf8mb4 not null,
                time datetime not null,
                primary key (saga, step)) engine = InnoDB;
            """,
        InsertSql =
            "insert ignore into sampan_inbox (saga, step, state, time) values (@saga, @step, @state, utc_timestamp())",
        NowSql = "utc_timestamp()",

        // Oracle's driver reports no SQL state, so the numbers of the errors are compared too. With
        // innodb_snapshot_isolation, MariaDB reports a conflict as error 1020, which has no SQL state of its own.
        IsTableMissing = failure => failure.SqlState is "42S02" || failure.Data["Server Error Code"] is 1146,
        IsConflict = failure => failure.SqlState is "40001" || failure.Data["Server Error Code"] is 1020 or 1213,
        KeyBytesMax = 750,
    };

    /// <summary>
    /// Creates <c>sampan_inbox</c> unless it exists. Its columns are the case-sensitive primary key (<c>saga</c>,
    /// <c>step</c>), a text <c>state</c> of up to 64 KB, and <c>time</c>.
    /// </summary>
    public required string CreateTableSql { get; init; }

    /// <summary>
    /// Inserts <c>@saga</c>, <c>@step</c>, <c>@state</c> and the current time. If the key exists, it affects no row and
    /// does not fail. If another transaction is inserting the key, it waits for that transaction.
    /// </summary>
    public required string InsertSql { get; init; }

    /// <summary>An expression for the current time in UTC.</summary>
    public required string NowSql { get; init; }

    /// <summary>Returns whether a command has failed because the table does not exist.</summary>
    public required Func<DbException, bool> IsTableMissing { get; init; }

    /// <summary>Returns whether a transaction was aborted by a deadlock or a concurrent change.</summary>
    public Func<DbException, bool> IsConflict { get; init; } = failure => failure.SqlState is "40001" or "40P01";

    /// <summary>
    /// The isolation level with Entity Framework Core. At REPEATABLE READ, the inbox's own insert would fix the
    /// snapshot before the application gets its locks, so the application could read outdated rows.
    /// </summary>
    public IsolationLevel ContextIsolation { get; init; } = IsolationLevel.Serializable;

    /// <summary>The size of each key column. Longer values are refused, because a database can cut them.</summary>
    public int KeyBytesMax { get; init; } = int.MaxValue;

    /// <summary>Recognizes a database without a reference to its driver.</summary>
    internal static InboxDialect Of(DbConnection connection) =>
        connection.GetType().Name is "MySqlConnection" ? MySql : Default;
}
