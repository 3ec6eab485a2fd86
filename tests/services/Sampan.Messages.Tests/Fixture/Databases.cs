using System.Globalization;
using Npgsql;
using Sampan.TestSupport.Processes;

namespace Sampan.Messages.Tests.Fixture;

/// <summary>
/// PostgreSQL, PgBouncer, MariaDB, MySQL and a folder for SQLite. Each test has a database of its own.
/// </summary>
public sealed class Databases : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("inbox-").FullName;
    private readonly Lazy<PostgresServer> _postgres = new(() => new PostgresServer(port: null, isDurable: false));
    private readonly MySqlServer _mariaDb = new(isMariaDb: true);
    private readonly MySqlServer _mySql = new(isMariaDb: false);
    private PgBouncer? _bouncer;
    private int _count;

    /// <summary>A folder that is deleted with the databases.</summary>
    public string Folder => _folder;

    public void Dispose()
    {
        _bouncer?.Dispose();
        Directory.Delete(_folder, recursive: true);
        _mariaDb.Dispose();
        _mySql.Dispose();
        if (_postgres.IsValueCreated)
        {
            _postgres.Value.Dispose();
        }
    }

    /// <summary>Creates a database with ann's account, which has 100.</summary>
    internal async Task<Bank> CreateAsync(Access access)
    {
        var connectionString = access switch
        {
            >= Access.SqliteConnection => $"Data Source={_folder}/{NextName()};Pooling=False",
            >= Access.MySqlConnection => await _mySql.CreateDatabaseAsync(NextName()),
            >= Access.MariaDbConnection => await _mariaDb.CreateDatabaseAsync(NextName()),
            Access.BouncerContext => await (_bouncer ??= new(_folder)).RouteAsync(await CreatePostgresAsync()),
            _ => await CreatePostgresAsync(),
        };
        var bank = new Bank(access, connectionString);
        await bank.ExecuteAsync(
            """
            create table "Accounts" ("Owner" varchar(50) primary key, "Balance" numeric not null);
            insert into "Accounts" values ('ann', 100);
            """);
        return bank;
    }

    /// <summary>Creates an empty database in PostgreSQL, and returns how its owner connects.</summary>
    internal async Task<string> CreatePostgresAsync()
    {
        // Those of earlier tests, because the server has a limit of connections.
        NpgsqlConnection.ClearAllPools();
        var name = NextName();
        await using var source = NpgsqlDataSource.Create(_postgres.Value.ConnectionString);
        await using var command = source.CreateCommand($"create database {name}");
        await command.ExecuteNonQueryAsync();
        return new NpgsqlConnectionStringBuilder(_postgres.Value.ConnectionString)
        {
            Database = name,
        }.ConnectionString;
    }

    private string NextName() => string.Create(CultureInfo.InvariantCulture, $"bank{++_count}");
}
