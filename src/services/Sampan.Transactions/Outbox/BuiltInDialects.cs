using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>The databases that Sampan recognizes by their drivers.</summary>
internal static class BuiltInDialects
{
    // PostgreSQL and SQLite share these statements.
    private const string CreateInboxSql =
        """
        create table if not exists sampan_inbox (
            saga text not null,
            step text not null,
            state text not null,
            time timestamp with time zone not null default current_timestamp,
            primary key (saga, step));
        """;

    private const string CreateDelayedSql = "create table if not exists sampan_delayed (name text primary key, "
        + "due bigint not null, topic text not null, message text not null, unique (due, name))";

    private const string InsertInboxSql =
        "insert into sampan_inbox (saga, step, state) values (@saga, @step, @state) on conflict do nothing";

    /// <summary>PostgreSQL. All its locks end with their transaction, so they also work behind PgBouncer.</summary>
    public static SqlDialect Postgres { get; } = new()
    {
        CreateInboxSql = CreateInboxSql,
        CreateOutboxSql = "create table if not exists sampan_outbox "
            + "(id bigserial primary key, topic text not null, message text not null)",
        CreateDelayedSql = CreateDelayedSql,
        InsertInboxSql = InsertInboxSql,
        NowSql = "current_timestamp",
        LockSql = "select pg_advisory_xact_lock(@key)",
        TryLockSql = "select pg_try_advisory_xact_lock(@key)::int",
        IsTableMissing = failure => failure.SqlState is "42P01",
        IsConflict = failure => failure.SqlState is "40001" or "40P01",
    };

    /// <summary>MySQL and MariaDB, where only the locks of rows end with their transaction.</summary>
    public static SqlDialect MySql { get; } = new()
    {
        // Keys are binary, because the usual collations ignore case.
        CreateInboxSql =
            """
            create table if not exists sampan_inbox (
                saga varbinary(750) not null,
                step varbinary(750) not null,
                state mediumtext character set utf8mb4 not null,
                time datetime not null,
                primary key (saga, step)) engine = InnoDB;
            """,
        CreateOutboxSql = "create table if not exists sampan_outbox_keys (bucket int primary key) engine = InnoDB "
            + $"select a.n * 32 + b.n as bucket from ({Numbers}) a, ({Numbers}) b; "
            + "create table if not exists sampan_outbox (id bigint auto_increment primary key, "
            + "topic varchar(249) character set ascii collate ascii_bin not null, "
            + "message longtext character set utf8mb4 not null) engine = InnoDB",
        CreateDelayedSql = "create table if not exists sampan_delayed (name varbinary(64) primary key, "
            + "due bigint not null, topic varchar(249) character set ascii collate ascii_bin not null, "
            + "message longtext character set utf8mb4 not null, key (due)) engine = InnoDB",
        InsertInboxSql =
            "insert ignore into sampan_inbox (saga, step, state, time) values (@saga, @step, @state, utc_timestamp())",
        NowSql = "utc_timestamp()",
        LockSql = "insert into sampan_outbox_keys values (@key & 1023) on duplicate key update bucket = bucket",

        // Oracle's driver reports no SQL state, so the numbers of the errors are compared too. With
        // innodb_snapshot_isolation, MariaDB reports a conflict as error 1020, which has no SQL state of its own.
        IsTableMissing = failure => failure.SqlState is "42S02" || failure.Data["Server Error Code"] is 1146,
        // Error 1412 means that a table is newer than the transaction's first read.
        IsConflict = failure =>
            failure.SqlState is "40001" || failure.Data["Server Error Code"] is 1020 or 1213 or 1412,
        KeyBytesMax = 750,
    };

    /// <summary>SQLite. Without AUTOINCREMENT, it would use IDs again.</summary>
    public static SqlDialect Sqlite { get; } = new()
    {
        CreateInboxSql = CreateInboxSql,
        CreateOutboxSql = "create table if not exists sampan_outbox "
            + "(id integer primary key autoincrement, topic text not null, message text not null)",
        CreateDelayedSql = CreateDelayedSql,
        InsertInboxSql = InsertInboxSql,
        NowSql = "current_timestamp",
        LockSql = null,
        IsTableMissing = failure => failure.Message.Contains("no such table: sampan_", StringComparison.Ordinal),
        IsConflict = _ => false,
        // The driver has no SQL states. These are the texts of SQLITE_CONSTRAINT and SQLITE_BUSY.
        RefusesCommit = failure => failure.Message.StartsWith("SQLite Error 19:", StringComparison.Ordinal)
            || failure.Message.StartsWith("SQLite Error 5:", StringComparison.Ordinal),
    };

    // Transactions that wait for a new row deadlock if it is rolled back, so the table begins with all its rows.
    private static string Numbers => string.Join(" union ", Enumerable.Range(0, 32).Select(n => $"select {n} as n"));

    /// <summary>Recognizes a database without a reference to its driver.</summary>
    public static SqlDialect Of(DbConnection connection) => connection.GetType().Name switch
    {
        "NpgsqlConnection" => Postgres,
        "MySqlConnection" => MySql,
        "SqliteConnection" => Sqlite,
        var name => throw new NotSupportedException(
            $"The connection is a {name}; Sampan recognizes those of PostgreSQL, MySQL and Microsoft.Data.Sqlite. For "
            + "another database, set Dialect in the options of AddTransactions."),
    };
}
