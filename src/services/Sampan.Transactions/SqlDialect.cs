using System.Data.Common;
using System.Globalization;
using Sampan.Outbox;

namespace Sampan;

/// <summary>
/// The SQL of the inbox and the outbox in one kind of database. Sampan recognizes PostgreSQL, MySQL, MariaDB and SQLite
/// by their drivers. For another database, set <see cref="SampanTransactionOptions.Dialect"/>. Its driver must support
/// parameters such as <c>@saga</c>.
/// </summary>
public sealed class SqlDialect
{
    private readonly bool _statesLock;

    /// <summary>PostgreSQL, for a connection that wraps the driver's.</summary>
    public static SqlDialect Postgres => BuiltInDialects.Postgres;

    /// <summary>MySQL and MariaDB, for a connection that wraps the driver's.</summary>
    public static SqlDialect MySql => BuiltInDialects.MySql;

    /// <summary>SQLite, for a connection that wraps the driver's.</summary>
    public static SqlDialect Sqlite => BuiltInDialects.Sqlite;

    /// <summary>
    /// Creates <c>sampan_inbox</c> unless it exists. Its columns are the case-sensitive primary key (<c>saga</c>,
    /// <c>step</c>), a text <c>state</c> of up to 64 KB, and <c>time</c>.
    /// </summary>
    public required string CreateInboxSql { get; init; }

    /// <summary>
    /// Creates <c>sampan_outbox</c> unless it exists. Its columns are the texts <c>topic</c> and <c>message</c>, and
    /// the primary key <c>id</c>, a generated 64-bit number that rises with each insert of any connection. If you
    /// omit it, the database has only an inbox, and a transaction that sends a message or starts a saga throws.
    /// </summary>
    public string CreateOutboxSql { get; init; } = string.Empty;

    /// <summary>
    /// Creates <c>sampan_delayed</c> unless it exists, in which named messages wait until they are due. It is empty in
    /// a dialect of your own, which has no named messages.
    /// </summary>
    public string CreateDelayedSql { get; internal init; } = string.Empty;

    /// <summary>
    /// Inserts <c>@saga</c>, <c>@step</c>, <c>@state</c> and the current time into the inbox. If the key exists, it
    /// affects no row and does not fail. If another transaction is inserting the key, it waits for that transaction.
    /// </summary>
    public required string InsertInboxSql { get; init; }

    /// <summary>An expression for the current time in UTC.</summary>
    public required string NowSql { get; init; }

    /// <summary>The clause after <c>order by</c> that limits a query to <c>@count</c> rows.</summary>
    public string LimitSql { get; init; } = "limit @count";

    /// <summary>
    /// Waits for the exclusive lock that the 64-bit number <c>@key</c> names, and holds it until the transaction ends.
    /// It keeps the messages of a key in order. A dialect with an outbox must set it, and to null only if the database
    /// has one writer at a time.
    /// </summary>
    public string? LockSql
    {
        get;
        init
        {
            field = value;
            _statesLock = true;
        }
    }

    /// <summary>
    /// Like <see cref="LockSql"/>, but it returns 1 or 0 at once. The instance that gets the lock sends the rows.
    /// Without this statement, several instances can send the same row.
    /// </summary>
    public string? TryLockSql { get; init; }

    /// <summary>Returns whether a command has failed because a table does not exist.</summary>
    public required Func<DbException, bool> IsTableMissing { get; init; }

    /// <summary>Returns whether a transaction was aborted by a deadlock or a concurrent change.</summary>
    public required Func<DbException, bool> IsConflict { get; init; }

    /// <summary>The size of each key column of the inbox. Longer values are refused, so that none is cut.</summary>
    public int KeyBytesMax { get; init; } = int.MaxValue;

    /// <summary>
    /// Returns whether the failure of a commit proves that nothing is committed. These classes of SQL states mean that
    /// a deferred constraint or a trigger has refused it.
    /// </summary>
    internal Func<DbException, bool> RefusesCommit { get; init; } =
        failure => failure.SqlState is ['2', '3', ..] or ['P', '0', ..];

    /// <summary>Whether the database lets one transaction write at a time.</summary>
    internal bool HasOneWriter => _statesLock && LockSql is null;

    /// <summary>Whether the dialect has the statements of the outbox.</summary>
    internal bool HasOutbox => !string.IsNullOrEmpty(CreateOutboxSql);

    /// <summary>Returns the clause that limits a query.</summary>
    internal string Limit(int count) =>
        LimitSql.Replace("@count", count.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

    /// <summary>Throws an <see cref="ArgumentException"/> if a statement lacks a name that it must use.</summary>
    internal void Validate()
    {
        Require(nameof(CreateInboxSql), CreateInboxSql, "sampan_inbox");
        Require(nameof(InsertInboxSql), InsertInboxSql, "@saga", "@step", "@state");
        Require(nameof(LimitSql), LimitSql, "@count");
        Require(nameof(LockSql), LockSql ?? "@key", "@key");
        Require(nameof(TryLockSql), TryLockSql ?? "@key", "@key");
        if (!HasOutbox)
        {
            return;
        }

        Require(nameof(CreateOutboxSql), CreateOutboxSql, "sampan_outbox");
        if (!_statesLock)
        {
            // The messages of a key would silently lose their order.
            Require(nameof(LockSql), sql: null, "@key");
        }
    }

    private static void Require(string property, string? sql, params string[] names)
    {
        if (Array.Find(names, name => sql?.Contains(name, StringComparison.Ordinal) != true) is { } missing)
        {
            throw new ArgumentException($"{property} of the dialect is \"{sql}\"; it must use {missing}.", property);
        }
    }
}
