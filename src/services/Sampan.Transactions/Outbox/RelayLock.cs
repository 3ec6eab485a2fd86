using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Sampan.Outbox;

/// <summary>The lock with which one instance at a time sends the rows of a database. It is not thread-safe.</summary>
/// <remarks>
/// In PostgreSQL, where environments often share a database, each root has its own lock, so that a busy environment
/// cannot delay another one. All of them share the lock -1, which version 0.4 takes exclusively.
/// </remarks>
internal sealed class RelayLock(SqlDialect dialect, string root = Base.NameScope.DefaultRoot)
{
    // The database closes the connection of a relay that is silent for this long, and thereby releases its lock.
    private const string SilentSeconds = "15";

    // A limit for whole transactions would undo the deletions of a long pass, so its rows would be sent again.
    private const string PostgresLimitsSql =
        $"set_config('idle_in_transaction_session_timeout', '{SilentSeconds}s', true), "
        + "case when current_setting('transaction_timeout', true) is not null "
        + "then set_config('transaction_timeout', '0', true) end, "
        + "case when current_setting('tcp_user_timeout', true) is not null "
        + $"then set_config('tcp_user_timeout', '{SilentSeconds}s', true) end";

    // The name of the lock in MySQL, where it belongs to the connection.
    private string? _name;

    /// <summary>Whether the lock needs a transaction, with which it ends.</summary>
    public bool NeedsTransaction => dialect.TryLockSql is not null;

    /// <summary>Returns whether no other instance has the lock. Without such a lock, it returns true.</summary>
    public async Task<bool> TryAcquireAsync(Sql sql)
    {
        if (dialect == SqlDialect.Postgres)
        {
            var query = $"select (pg_try_advisory_xact_lock_shared({PostgresLocks.Space}, -1) and "
                + $"pg_try_advisory_xact_lock({PostgresLocks.Space}, {Sql.ListOf(NumberOf(root))}))::int, "
                + PostgresLimitsSql;
            return await sql.ReadNumberAsync(query).ConfigureAwait(false) == 1;
        }

        if (dialect == SqlDialect.MySql)
        {
            _name = NameOf(await sql.ReadTextAsync("select database()").ConfigureAwait(false) ?? string.Empty);
            var statements = $"select get_lock('{_name}', 0); "
                + $"set session wait_timeout = {SilentSeconds}, net_write_timeout = {SilentSeconds}";
            return await sql.ReadNumberAsync(statements).ConfigureAwait(false) == 1;
        }

        // The locks of keys have no negative numbers.
        return dialect.TryLockSql is not { } tryLock
            || await sql.ReadNumberAsync(tryLock, ("key", -1L)).ConfigureAwait(false) == 1;
    }

    /// <summary>
    /// Releases a lock that does not end with a transaction. A pool would keep it with the connection.
    /// </summary>
    public Task ReleaseAsync(Sql sql) => _name is null
        ? Task.CompletedTask
        : sql.ExecuteAsync(
            $"do release_lock('{_name}'); set session wait_timeout = default, net_write_timeout = default");

    // The other locks of this space have numbers from -2 on.
    private static int NumberOf(string root) =>
        -3 - (BinaryPrimitives.ReadInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(root))) >>> 2);

    [SuppressMessage(
        "Security", "CA5351", Justification = "The hash only shortens a name, which all instances must share.")]
    private static string NameOf(string database) =>
        $"sampan_outbox.{Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(database)))}";
}
