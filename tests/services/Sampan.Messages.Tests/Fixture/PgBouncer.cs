using Npgsql;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>
/// PgBouncer in transaction mode. Each transaction of a client gets another connection to the server.
/// </summary>
internal sealed class PgBouncer(string folder) : IDisposable
{
    private const string Program = "/usr/sbin/pgbouncer";

    private ChildProcess? _process;
    private int _port;

    public static string? Absence =>
        PostgresServer.Absence ?? (File.Exists(Program) ? null : "pgbouncer is not installed");

    /// <summary>Returns the connection string that reaches a database of the one server through PgBouncer.</summary>
    public async Task<string> RouteAsync(string connectionString)
    {
        var server = new NpgsqlConnectionStringBuilder(connectionString);
        if (_process is null)
        {
            _port = Ports.Take(1)[0];
            await File.WriteAllTextAsync(
                $"{folder}/pgbouncer.ini",
                $"""
                [databases]
                * = host={server.Host} port={server.Port} user={server.Username} password={server.Password ?? "none"}
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = {_port}
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                server_round_robin = 1
                server_idle_timeout = 1
                default_pool_size = 50
                max_client_conn = 500
                log_connections = 0
                log_disconnections = 0
                """);

            // It refuses to run as root.
            string[] user = Environment.UserName is "root" ? ["-u", "postgres"] : [];
            _process = new ChildProcess(Program, [.. user, $"{folder}/pgbouncer.ini"]);
            await _process.LineAsync("process up");
        }

        server.Host = "127.0.0.1";
        server.Port = _port;
        server.NoResetOnClose = true;
        return server.ConnectionString;
    }

    public void Dispose() => _process?.Dispose();
}
