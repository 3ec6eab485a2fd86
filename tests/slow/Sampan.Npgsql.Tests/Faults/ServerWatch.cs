using Npgsql;
using Sampan.Npgsql.Tests.Fixture;

namespace Sampan.Npgsql.Tests.Faults;

/// <summary>Kills and starts the servers a and b, and reads their catalogs without the code of the commands.</summary>
internal sealed class ServerWatch : IDisposable
{
    // All shards move at the same time, each with a worker for its changes and one for its table.
    private static readonly string[] _settings =
    [
        "max_worker_processes = 40", "max_logical_replication_workers = 32", "max_replication_slots = 40",
        "max_wal_senders = 40", "max_connections = 400", "autovacuum = off", "wal_init_zero = off", "jit = off",
    ];

    private readonly Dictionary<string, (Postgres Server, NpgsqlDataSource Source)> _servers;
    private volatile bool _isKilled;
    private volatile int _starts;

    public ServerWatch(Site site)
    {
        _servers = new(StringComparer.Ordinal) { ["a"] = Prepare(site.A), ["b"] = Prepare(site.B) };

        static (Postgres, NpgsqlDataSource) Prepare(Postgres server)
        {
            server.Kill();
            File.AppendAllLines($"{server.Data}/postgresql.conf", _settings);
            server.Start();
            return (server, NpgsqlDataSource.Create($"{server.ConnectionString};{CommandProgram.Patient}"));
        }
    }

    public void Kill(string server)
    {
        _isKilled = true;
        _servers[server].Server.Kill();
    }

    /// <summary>Starts the server that was killed, if there is one.</summary>
    public void Start()
    {
        foreach (var (server, source) in _servers.Values.Where(one => !one.Server.IsRunning))
        {
            server.Start();
            source.Clear();
            _starts++;
        }

        _isKilled = false;
    }

    /// <summary>
    /// Returns the server that has a database; null if there is none, or if a server is killed. Fails if both have it.
    /// A database that only reserves the name does not count.
    /// </summary>
    public async Task<string?> FindAsync(string database)
    {
        // Each renaming makes a new version of the row. With the same version before and after the read of b, server a
        // had the name during that read.
        var version = $"""
            SELECT oid || ' ' || xmin FROM pg_database WHERE datname = '{database}'
              AND coalesce(shobj_description(oid, 'pg_database'), '') NOT LIKE 'Reserved by sampan shards%'
            """;
        var starts = _starts;
        try
        {
            var (a, b) = (await SqlAsync("a", version), await SqlAsync("b", version));
            Assert.False(
                a is not "" && b is not "" && string.Equals(a, await SqlAsync("a", version), StringComparison.Ordinal),
                $"Both servers have {database}.");
            return b is not "" ? "b" : a is not "" ? "a" : null;
        }
        catch (NpgsqlException) when (_isKilled || starts != _starts)
        {
            return null;
        }
    }

    /// <summary>Requires that moves have left nothing but closed databases.</summary>
    public async Task CheckRemainsAsync()
    {
        foreach (var server in _servers.Keys)
        {
            var remains = await SqlAsync(
                server,
                """
                SELECT string_agg(name, ', ') FROM (
                    SELECT 'slot ' || slot_name || ' of ' || database FROM pg_replication_slots
                    UNION ALL SELECT 'subscription ' || subname FROM pg_subscription
                    UNION ALL SELECT 'origin ' || roname FROM pg_replication_origin
                    UNION ALL SELECT 'copy ' || datname FROM pg_database WHERE datname ~ '_(in|aborted)_') r(name)
                """);
            Assert.True(remains is "", $"Server {server} has {remains}.");
        }
    }

    /// <summary>Requires that an open database has no publication.</summary>
    public async Task CheckPublicationsAsync(string server, string database) => Assert.Equal(
        "", await _servers[server].Server.SqlAsync(database, "SELECT string_agg(pubname, ' ') FROM pg_publication"));

    public void Dispose()
    {
        foreach (var (_, source) in _servers.Values)
        {
            source.Dispose();
        }
    }

    private async Task<string?> SqlAsync(string server, string sql)
    {
        await using var connection = await _servers[server].Source.OpenConnectionAsync();
        return await connection.SqlAsync(sql);
    }
}
