using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Npgsql;

namespace Sampan.Sharding.Administration;

/// <summary>The primary of a server, and the session that holds the locks of a command and renames databases.</summary>
internal sealed class DatabaseServer(ServerAddress address, DbSession session, ShardsRun run)
{
    // An empty database with this comment only occupies the name of a shard that has left the server.
    private const string Reservation = "Reserved by sampan shards: the shard has moved to another server.";
    private const string IsReservation =
        $"(NOT datallowconn AND shobj_description(oid, 'pg_database') IS NOT DISTINCT FROM '{Reservation}')";

    /// <summary>The name in the map.</summary>
    public string Name => address.Name;

    /// <summary>How to connect to it.</summary>
    public ServerAddress Address => address;

    /// <summary>The session, in a database that is not a shard.</summary>
    public DbSession Session => session;

    /// <summary>The major version of PostgreSQL.</summary>
    public int Version => session.Connection.PostgreSqlVersion.Major;

    /// <summary>The password of the command, if it has one.</summary>
    public string? Password => address.FindPassword(session.Connection);

    /// <summary>The connection string of libpq for a database, without the password.</summary>
    public string ForLibpq(string database) => address.ForLibpq(session.Connection, database);

    /// <summary>Opens another session on the same host.</summary>
    public Task<DbSession> OpenAsync(string database) =>
        DbSession.OpenAsync(Name, SettingsOf(database), run.CreateSource, run.Cancellation);

    /// <summary>The settings for a database on the same host.</summary>
    public NpgsqlConnectionStringBuilder SettingsOf(string database)
    {
        var settings = address.Settings();
        (settings.Host, settings.Port) = (session.Connection.Host, session.Connection.Port);

        // Npgsql refuses a password from the environment together with an application's password provider.
        (settings.Database, settings.Password) = (database, run.CreateSource is null ? Password : settings.Password);
        return settings;
    }

    /// <summary>Lists all databases, except those that reserve a name.</summary>
    public async Task<IEnumerable<ShardDatabase>> ReadDatabasesAsync() =>
        (await session.ListAsync($"SELECT datname::text FROM pg_database WHERE NOT {IsReservation} ORDER BY 1")
            .ConfigureAwait(false))
        .Select(name => ShardDatabase.Parse(Name, name));

    /// <summary>Lists all databases, or those with one open name, with the lines of their comments.</summary>
    public async Task<List<(ShardDatabase Database, string[] Lines)>> ReadCommentsAsync(string? openName) =>
    [
        .. (await session.ListAsync(
                $"""
                SELECT unnest(ARRAY[datname::text, coalesce(shobj_description(oid, 'pg_database'), '')])
                FROM pg_database WHERE starts_with(datname, {DbSession.Text(openName ?? "")}) AND NOT {IsReservation}
                """).ConfigureAwait(false))
            .Chunk(2)
            .Select(row => (Database: ShardDatabase.Parse(Name, row[0]), row[1] is "" ? [] : row[1].Split('\n')))
            .Where(one => openName?.Equals(one.Database.OpenName, StringComparison.Ordinal) ?? true),
    ];

    /// <summary>
    /// Occupies a name with an empty database that accepts no connections, so that a migration tool with an old address
    /// cannot create the shard here again.
    /// </summary>
    public async Task ReserveAsync(string name)
    {
        if (!await IsReservedAsync(name).ConfigureAwait(false))
        {
            // Without its comment, it would count as the shard. So it gets the name and the comment in one transaction.
            var unused = DbSession.Name(Unused(name).Name);
            await session.RunAsync($"CREATE DATABASE {unused} TEMPLATE template0 ALLOW_CONNECTIONS false")
                .ConfigureAwait(false);
            await session.RunAsync(
                $"COMMENT ON DATABASE {unused} IS '{Reservation}'; "
                + $"ALTER DATABASE {unused} RENAME TO {DbSession.Name(name)}").ConfigureAwait(false);
        }
    }

    /// <summary>The sizes in bytes of those of these databases that the command may connect to.</summary>
    public async Task<Dictionary<string, long>> ReadSizesAsync(IEnumerable<ShardDatabase> databases) =>
        (await session.ListAsync(
            $"""
            SELECT coalesce(pg_database_size(oid), 0) || ' ' || datname FROM pg_database
            WHERE datname IN ({string.Join(", ", databases.Select(one => DbSession.Text(one.Name)).Append("''"))})
              AND has_database_privilege(oid, 'CONNECT')
            """).ConfigureAwait(false))
        .Select(row => row.Split(' ', 2))
        .ToDictionary(row => row[1], row => long.Parse(row[0], CultureInfo.InvariantCulture), StringComparer.Ordinal);

    /// <summary>
    /// Takes an advisory lock until the session ends. The same session renames databases, so a command that has lost
    /// the lock cannot rename one. Returns false if another session keeps the lock.
    /// </summary>
    public async Task<bool> TryLockAsync(string name, TimeSpan timeout)
    {
        var begin = run.Time.GetTimestamp();
        while (!await session.HoldsAsync($"pg_try_advisory_lock({KeyOf(name)})").ConfigureAwait(false))
        {
            if (run.Time.GetElapsedTime(begin) >= timeout)
            {
                return false;
            }

            await run.PauseAsync(50).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Releases a lock before the session ends.</summary>
    public Task UnlockAsync(string name) => session.RunAsync($"SELECT pg_advisory_unlock({KeyOf(name)})");

    /// <summary>
    /// Renames a database. PostgreSQL lets new sessions wait meanwhile, and renames it only when the others have ended.
    /// A second session ends those that are still there after the delay.
    /// </summary>
    public async Task<ShardDatabase> RenameAsync(ShardDatabase from, ShardDatabase to, TimeSpan delay = default)
    {
        if (to.State == DatabaseState.Open && await IsReservedAsync(to.Name).ConfigureAwait(false))
        {
            // Requests are waiting, and DROP DATABASE would wait for a checkpoint. `clean` deletes it later.
            await session.RunAsync(
                $"COMMENT ON DATABASE {DbSession.Name(to.Name)} IS NULL; "
                + $"ALTER DATABASE {DbSession.Name(to.Name)} RENAME TO {DbSession.Name(Unused(to.Name).Name)}")
                .ConfigureAwait(false);
        }

        var ender = await OpenAsync(session.Connection.Database).ConfigureAwait(false);
        await using var closing = ender.ConfigureAwait(false);
        var begin = run.Time.GetTimestamp();
        var renaming = session.RunAsync(
            $"ALTER DATABASE {DbSession.Name(from.Name)} RENAME TO {DbSession.Name(to.Name)}");
        try
        {
            while (!renaming.IsCompleted)
            {
                if (run.Time.GetElapsedTime(begin) >= delay)
                {
                    await ender.RunAsync(EndSessions(from)).ConfigureAwait(false);
                }

                await Task.WhenAny(renaming, run.PauseAsync()).ConfigureAwait(false);
            }
        }
        finally
        {
            await renaming.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await renaming.ConfigureAwait(false);
        return to;
    }

    /// <summary>Deletes a database, with its replication slots.</summary>
    public Task DropAsync(ShardDatabase database) =>
        session.RunAsync($"DROP DATABASE IF EXISTS {DbSession.Name(database.Name)} WITH (FORCE)");

    /// <summary>The statement that ends the sessions of a database. Only a superuser can end those of one.</summary>
    public static string EndSessions(ShardDatabase database) =>
        $"""
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_roles ON pg_roles.oid = usesysid
        WHERE datname = {DbSession.Text(database.Name)} AND (NOT rolsuper OR current_setting('is_superuser') = 'on')
        """;

    private static string KeyOf(string name) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"sampan {name}")))
            .ToString(CultureInfo.InvariantCulture);

    private Task<bool> IsReservedAsync(string name) => session.HoldsAsync(
        $"EXISTS (SELECT FROM pg_database WHERE datname = {DbSession.Text(name)} AND {IsReservation})");

    private ShardDatabase Unused(string name) =>
        new(Name, name, DatabaseState.New, MoveId.Create(run.Time.GetUtcNow()));
}
