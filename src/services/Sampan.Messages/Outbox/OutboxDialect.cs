using System.Data.Common;

namespace Sampan.Outbox;

/// <summary>What differs between the databases of the outbox.</summary>
internal sealed record OutboxDialect
{
    /// <summary>The first half of the keys of advisory locks: "Samp" in ASCII.</summary>
    public const string Locks = "1398893936";

    private const string MySqlLock = "concat('sampan_outbox.', md5(database()))";

    // The database closes the connection of a relay that is silent for this long, and thereby releases its lock.
    private const string SilentSeconds = "15";

    /// <summary>PostgreSQL. All its locks end with their transaction, so they also work behind PgBouncer.</summary>
    public static OutboxDialect Postgres { get; } = new()
    {
        CreateSql = "create table if not exists sampan_outbox "
            + "(id bigserial primary key, topic text not null, message text not null)",
        IsMissingSql = "select (to_regclass(@name) is null)::int",
        TryLockRelaySql = $"select pg_try_advisory_xact_lock({Locks}, -1)::int, "
            + $"set_config('idle_in_transaction_session_timeout', '{SilentSeconds}s', true), "
            + "case when current_setting('tcp_user_timeout', true) is not null "
            + $"then set_config('tcp_user_timeout', '{SilentSeconds}s', true) end",
    };

    /// <summary>MySQL and MariaDB, where only the locks of rows end with their transaction.</summary>
    public static OutboxDialect MySql { get; } = new()
    {
        CreateSql = "create table if not exists sampan_outbox_keys (bucket int primary key) engine = InnoDB "
            + $"select a.n * 32 + b.n as bucket from ({Numbers}) a, ({Numbers}) b; "
            + "create table if not exists sampan_outbox (id bigint auto_increment primary key, "
            + "topic varchar(249) character set ascii collate ascii_bin not null, "
            + "message longtext character set utf8mb4 not null) engine = InnoDB",
        TryLockRelaySql = $"select get_lock({MySqlLock}, 0); "
            + $"set session wait_timeout = {SilentSeconds}, net_write_timeout = {SilentSeconds}",
        UnlockRelaySql = $"select release_lock({MySqlLock}); "
            + "set session wait_timeout = default, net_write_timeout = default",
    };

    /// <summary>SQLite has one writer at a time. Without AUTOINCREMENT, it would use IDs again.</summary>
    public static OutboxDialect Sqlite { get; } = new()
    {
        CreateSql = "create table if not exists sampan_outbox "
            + "(id integer primary key autoincrement, topic text not null, message text not null)",
        IsMissingSql = "select count(*) = 0 from sqlite_master where name = @name",
    };

    /// <summary>Creates the tables unless they exist.</summary>
    public required string CreateSql { get; init; }

    /// <summary>Returns 1 if <c>@name</c> is missing; null if creating a table would commit the transaction.</summary>
    public string? IsMissingSql { get; init; }

    /// <summary>Returns 1 if no other relay works on the database; null if there is no such lock.</summary>
    public string? TryLockRelaySql { get; init; }

    /// <summary>Releases that lock; null if it ends with its transaction.</summary>
    public string? UnlockRelaySql { get; init; }

    // Transactions that wait for a new row deadlock if it is rolled back, so the table begins with all its rows.
    private static string Numbers => string.Join(" union ", Enumerable.Range(0, 32).Select(n => $"select {n} as n"));

    /// <summary>Recognizes a database without a reference to its driver.</summary>
    public static OutboxDialect Of(DbConnection connection) => connection.GetType().Name switch
    {
        "NpgsqlConnection" => Postgres,
        "MySqlConnection" => MySql,
        "SqliteConnection" => Sqlite,
        var name => throw new NotSupportedException(
            $"The connection is a {name}; the outbox supports Npgsql, MySqlConnector and Microsoft.Data.Sqlite."),
    };

    /// <summary>Whether a command has failed because a table does not exist.</summary>
    public static bool IsTableMissing(DbException failure) => failure.SqlState is "42P01" or "42S02"
        || failure.Message.Contains("no such table: sampan_outbox", StringComparison.Ordinal);
}
