using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Sampan.Io;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Load.Shards;

/// <summary>
/// A cluster of one member, the durable PostgreSQL servers a and b, and a map with one shard on each. Each shard has a
/// table of accounts.
/// </summary>
internal sealed class ShardSystem(CancellationToken cancellation) : IDisposable
{
    /// <summary>The name of the map.</summary>
    public const string Map = "shop";

    /// <summary>The number of accounts that each shard has at first.</summary>
    public const int Accounts = 10_000;

    /// <summary>A read and a write of one account.</summary>
    public const string Read = "SELECT balance FROM account WHERE id = $1",
        Write = "UPDATE account SET balance = balance + 1 WHERE id = $1";

    private readonly List<PostgresServer> _servers = [];
    private readonly List<Process> _processes = [];
    private readonly ServerCluster _cluster = new(Programs.Sampan, members: 1);
    private IHost? _host;

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; } = new BootTimeProvider();

    /// <summary>Ends the measurement.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>A folder that is deleted at the end.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("sampan-shards-").FullName;

    /// <summary>The servers of the shards 0 and 1.</summary>
    public IReadOnlyList<PostgresServer> Servers => _servers;

    /// <summary>A user of shard 0, and one of shard 1.</summary>
    public string[] Users { get; } = ["bob", "alice"];

    /// <summary>The data source of a program that follows the map.</summary>
    public ShardedDataSource Shop => _host?.Services.GetRequiredService<ShardedDataSource>()
        ?? throw new InvalidOperationException("the system is not started");

    /// <summary>The address of the cluster.</summary>
    public string Endpoint { get; } = ServerCluster.EndpointOf(0);

    /// <summary>The statement that adds accounts of about 1 kB.</summary>
    public static string Fill(int first, int last) => string.Create(
        CultureInfo.InvariantCulture,
        $"INSERT INTO account SELECT id, 0, repeat(md5(id::text), 30) FROM generate_series({first}, {last}) id");

    /// <summary>Prints what is measured besides the required figures.</summary>
    public static Task SayAsync(FormattableString text) =>
        Console.Error.WriteLineAsync(text.ToString(CultureInfo.InvariantCulture));

    /// <summary>Starts the servers, and creates the map.</summary>
    public async Task StartAsync()
    {
        await _cluster.StartAsync(cancellation);
        foreach (var port in Ports.Take(2))
        {
            _servers.Add(new PostgresServer(
                port, isDurable: true, "wal_level=logical", "wal_retrieve_retry_interval=200ms"));
        }

        var schema = Path.Combine(Folder, "shop.sql");
        await File.WriteAllTextAsync(
            schema,
            $"CREATE TABLE account (id int PRIMARY KEY, balance int, notes text); {Fill(1, Accounts)};",
            cancellation);
        await RunAsync(
            "create",
            "--count=2",
            $"--schema={schema}",
            $"--server=a={_servers[0].ConnectionString.Replace(";Database=postgres", "", StringComparison.Ordinal)}",
            $"--server=b={_servers[1].ConnectionString.Replace(";Database=postgres", "", StringComparison.Ordinal)}");

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddSampanConfiguration(Endpoint, ["load"], options => options.LastGoodFile = "");
        builder.AddShardedNpgsql(Map);
        _host = builder.Build();
        if (Users.Select(Shop.ServerOf).ToArray() is not ["a", "b"])
        {
            throw new InvalidOperationException("the users are not on the servers a and b");
        }
    }

    /// <summary>Runs <c>sampan shards COMMAND MAP</c>, which must succeed. Returns its output.</summary>
    public async Task<string> RunAsync(string command, params string[] more)
    {
        var process = Start(
            new ProcessStartInfo(Programs.Sampan, ["shards", command, Map, "--endpoints", Endpoint, .. more]));
        var output = await ReadAsync(process);
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{command} failed: {output}");
    }

    /// <summary>Moves shard 0 to the other server. Returns for how many seconds the command has closed it.</summary>
    public async Task<double> MoveAsync(int movesBefore, bool isOnline)
    {
        string[] mode = isOnline ? ["--online"] : [];
        var output = await RunAsync("move", ["0", "--to", movesBefore % 2 == 0 ? "b" : "a", .. mode]);
        return double.Parse(output.Split("it was closed for ")[1].Split(' ')[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Starts a program, which is killed at the end.</summary>
    public Process Start(ProcessStartInfo start)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        _processes.Add(Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start"));
        return _processes[^1];
    }

    /// <summary>Returns the output and the errors of a program when it has ended.</summary>
    public async Task<string> ReadAsync(Process process)
    {
        var texts = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
        await process.WaitForExitAsync(cancellation);
        return string.Concat(texts);
    }

    /// <summary>Runs a statement for an account, and then disposes the connection.</summary>
    public async Task ExecuteAsync(ValueTask<NpgsqlConnection> opening, string sql, int account)
    {
        await using var connection = await opening;
#pragma warning disable CA2100 // The statements are the constants above.
        using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = account });
        await command.ExecuteScalarAsync(cancellation);
    }

    /// <summary>Runs a long statement in shard 0. Returns its number, or 0.</summary>
    public async Task<long> QueryAsync(string sql)
    {
        await using var connection = await Shop.OpenShardAsync(0, cancellation);
#pragma warning disable CA2100 // No statement contains input.
        using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 0 };
#pragma warning restore CA2100
        return await command.ExecuteScalarAsync(cancellation) as long? ?? 0;
    }

    /// <summary>Ends all processes, and deletes their data.</summary>
    public void Dispose()
    {
        _host?.Dispose();
        _cluster.Dispose();
        foreach (var process in Enumerable.Reverse(_processes))
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _servers.ForEach(server => server.Dispose());
        Directory.Delete(Folder, recursive: true);
    }
}
