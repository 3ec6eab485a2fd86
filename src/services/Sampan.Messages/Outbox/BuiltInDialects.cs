using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>The databases that Sampan recognizes by their drivers.</summary>
internal static class BuiltInDialects
{
    /// <summary>PostgreSQL. All its locks end with their transaction, so they also work behind PgBouncer.</summary>
    public static SqlDialect Postgres { get; } = new()
    {
        CreateInboxSql = InboxDialect.Default.CreateTableSql,
        CreateOutboxSql = "create table if not exists sampan_outbox "
            + "(id bigserial primary key, topic text not null, message text not null)",
        InsertInboxSql = InboxDialect.Default.InsertSql,
        NowSql = InboxDialect.Default.NowSql,
        LockSql = "select pg_advisory_xact_lock(@key)",
        TryLockSql = "select pg_try_advisory_xact_lock(@key)::int",
        IsTableMissing = InboxDialect.Default.IsTableMissing,
        IsConflict = InboxDialect.Default.IsConflict,
    };

    /// <summary>MySQL and MariaDB, where only the locks of rows end with their transaction.</summary>
    public static SqlDialect MySql { get; } = new()
    {
        CreateInboxSql = InboxDialect.MySql.CreateTableSql,
        CreateOutboxSql = "create table if not exists sampan_outbox_keys (bucket int primary key) engine = InnoDB "
            + $"select a.n * 32 + b.n as bucket from ({Numbers}) a, ({Numbers}) b; "
            + "create table if not exists sampan_outbox (id bigint auto_increment primary key, "
            + "topic varchar(249) character set ascii collate ascii_bin not null, "
            + "message longtext character set utf8mb4 not null) engine = InnoDB",
        InsertInboxSql = InboxDialect.MySql.InsertSql,
        NowSql = InboxDialect.MySql.NowSql,
        LockSql = "insert into sampan_outbox_keys values (@key & 1023) on duplicate key update bucket = bucket",
        IsTableMissing = InboxDialect.MySql.IsTableMissing,
        IsConflict = InboxDialect.MySql.IsConflict,
        KeyBytesMax = InboxDialect.MySql.KeyBytesMax,
    };

    /// <summary>SQLite. Without AUTOINCREMENT, it would use IDs again.</summary>
    public static SqlDialect Sqlite { get; } = new()
    {
        CreateInboxSql = InboxDialect.Default.CreateTableSql,
        CreateOutboxSql = "create table if not exists sampan_outbox "
            + "(id integer primary key autoincrement, topic text not null, message text not null)",
        InsertInboxSql = InboxDialect.Default.InsertSql,
        NowSql = InboxDialect.Default.NowSql,
        LockSql = null,
        IsTableMissing = failure => failure.Message.Contains("no such table: sampan_", StringComparison.Ordinal),
        IsConflict = _ => false,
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
