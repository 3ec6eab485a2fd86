using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>MariaDB or MySQL without passwords, on a socket in its own folder, which is deleted at the end.</summary>
internal sealed class MySqlServer(bool isMariaDb) : IDisposable
{
    private const string MariaDb = "/usr/sbin/mariadbd";

    private static readonly string _mySql =
        Path.Combine(RepositoryRoot.Path, "artifacts", "peers", "mysql", "bin", "mysqld");

    private readonly string _folder = Directory.CreateTempSubdirectory("mysql-").FullName;
    private ChildProcess? _process;
    private Task? _ready;

    public static string? AbsenceOf(bool isMariaDb) => File.Exists(isMariaDb ? MariaDb : _mySql)
        ? null
        : $"{(isMariaDb ? "MariaDB" : "MySQL")} is not installed; eng/testing/peers says why";

    public async Task<string> CreateDatabaseAsync(string name)
    {
        await (_ready ??= StartAsync());
        await MySqlConnector.MySqlConnection.ClearAllPoolsAsync();
        var server = $"Server={_folder}/socket;Protocol=Unix;User ID=root;SslMode=None";
        await new Bank(Access.MySqlConnection, server).ExecuteAsync($"create database {name}");
        return $"{server};Database={name}";
    }

    public void Dispose()
    {
        _process?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // The SQL of the tests quotes names as PostgreSQL does. The time zone shows statements that assume UTC.
    private async Task StartAsync()
    {
        string[] options =
        [
            "--no-defaults",
            $"--user={Environment.UserName}",
            $"--datadir={Directory.CreateDirectory($"{_folder}/data").FullName}",
            $"--socket={_folder}/socket",
            "--skip-networking",
            "--skip-log-bin",
            "--back-log=150", // A pool opens 100 connections at once, and a Unix socket refuses what exceeds this.
            "--sql-mode=ANSI_QUOTES,STRICT_TRANS_TABLES",
            "--default-time-zone=+08:00",
            "--innodb-flush-log-at-trx-commit=0",
        ];
        if (isMariaDb)
        {
            // Snapshot isolation is the default since 11.6.2.
            string[] own = ["--skip-grant-tables", "--loose-innodb-snapshot-isolation=ON", "--innodb-log-file-size=8M"];
            _process = new ChildProcess(MariaDb, [.. options, .. own]);
        }
        else
        {
            string[] small = ["--innodb-redo-log-capacity=8M", "--performance-schema=OFF", "--mysqlx=OFF"];
            using var creation = new ChildProcess(_mySql, [.. options, .. small, "--initialize-insecure"]);
            Assert.True(await creation.EndAsync() == 0, creation.Output);
            _process = new ChildProcess(_mySql, [.. options, .. small]);
        }

        await _process.LineAsync("ready for connections");
    }
}
