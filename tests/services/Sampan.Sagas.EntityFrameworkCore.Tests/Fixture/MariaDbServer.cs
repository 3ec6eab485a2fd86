using Sampan.TestSupport.Processes;

namespace Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;

/// <summary>A MariaDB server without users, on a socket in its own folder, which is deleted at the end.</summary>
internal sealed class MariaDbServer : IDisposable
{
    private const string Program = "/usr/sbin/mariadbd";

    private readonly string _folder = Directory.CreateTempSubdirectory("mariadb-").FullName;
    private readonly ChildProcess _process;
    private Task? _ready;

    // The SQL of the tests quotes names as PostgreSQL does. The time zone shows statements that assume UTC.
    public MariaDbServer() => _process = new ChildProcess(
        Program,
        "--no-defaults",
        $"--user={Environment.UserName}",
        $"--datadir={_folder}",
        $"--socket={_folder}/socket",
        "--skip-networking",
        "--back-log=150", // A pool opens 100 connections at once, and a Unix socket refuses those above the backlog.
        "--skip-grant-tables",
        "--sql-mode=ANSI_QUOTES,STRICT_TRANS_TABLES",
        "--default-time-zone=+08:00",
        "--loose-innodb-snapshot-isolation=ON", // the default since 11.6.2
        "--innodb-log-file-size=8M",
        "--innodb-flush-log-at-trx-commit=0");

    public static string? Absence => File.Exists(Program) ? null : "mariadb-server-core is not installed";

    public async Task<string> CreateDatabaseAsync(string name)
    {
        await (_ready ??= _process.LineAsync("ready for connections"));
        await MySqlConnector.MySqlConnection.ClearAllPoolsAsync();
        var server = $"Server={_folder}/socket;Protocol=Unix;User ID=root";
        await new Bank(Access.MySqlConnection, server).ExecuteAsync($"create database {name}");
        return $"{server};Database={name}";
    }

    public void Dispose()
    {
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
