using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Npgsql.Tests.Fixture;

/// <summary>
/// A cluster and the PostgreSQL servers a and b. The tests of the collection use them one after the other.
/// </summary>
[CollectionDefinition(Name)]
public sealed class Site : IAsyncLifetime, ICollectionFixture<Site>
{
    /// <summary>The name of the collection.</summary>
    public const string Name = "servers";

    /// <summary>The schema of a new map, unless a test has its own.</summary>
    public const string Payments = "CREATE TABLE payment (id serial PRIMARY KEY, amount int NOT NULL);";

    private readonly List<IDisposable> _owned = [];
    private TestStore? _store;
    private int _maps;

    public Postgres A => (Postgres)_owned[0];

    public Postgres B => (Postgres)_owned[1];

    /// <summary>A folder for files of tests.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("shards-").FullName;

    /// <summary>The address of the cluster.</summary>
    public string Endpoint { get; private set; } = string.Empty;

    /// <summary>A connection to the cluster.</summary>
    public EtcdConnection Cluster => (EtcdConnection)_owned[2];

    /// <summary>Starts a further server, which the caller disposes.</summary>
    public static Postgres StartServer(Postgres? primary = null, params string[] settings) =>
        new(Ports.Take(1)[0], primary, settings);

    public async Task InitializeAsync()
    {
        if (Postgres.Absence is null)
        {
            _owned.Add(StartServer());
            _owned.Add(StartServer());
            _store = await new TestStore(TestStore.OptionsOf(1, Folder)[0]).StartAsync();
            Endpoint = _store.Options.ClientUrls[0];
            _owned.Add(new EtcdConnection(
                new EtcdClientOptions { Endpoints = [Endpoint], RequestTimeout = TimeSpan.FromMinutes(1) }));
            await Cluster.ReadAsync(EtcdRange.Key("started"), CancellationToken.None);
        }
    }

    /// <summary>Runs the command line in this process. Returns the exit code, and the output with the errors.</summary>
    public async Task<(int Code, string Output)> SampanAsync(params string[] arguments)
    {
        await using var output = new StringWriter();
        var code = await SampanCommand.RunAsync(
            [.. arguments, "--endpoints", Endpoint],
            new InvocationConfiguration { Output = output, Error = output, EnableDefaultExceptionHandler = false },
            CancellationToken.None);
        return (code, output.ToString());
    }

    /// <summary>A map with a new name, which is not created yet.</summary>
    public TestMap NewMap() => new(this, $"m{++_maps}");

    /// <summary>Creates a map of the servers a and b. Shard 0 is on a.</summary>
    public async Task<TestMap> CreateMapAsync(
        string schema = Payments, int count = 1, string? a = null, string? b = null)
    {
        var map = NewMap();
        await map.SucceedAsync(
            "create",
            $"--count={count}",
            $"--schema={await WriteAsync(schema)}",
            $"--server=a={a ?? A.ConnectionString}",
            $"--server=b={b ?? B.ConnectionString}");
        return map;
    }

    /// <summary>Creates a map of tenants with the servers a and b. The first tenant is on a.</summary>
    public async Task<TestMap> CreateTenantsAsync(params string[] tenants)
    {
        var map = NewMap();
        string[] names = tenants is []
            ? []
            : [$"--names={string.Join(',', tenants)}", $"--schema={await WriteAsync(TenantService.Schema)}"];
        await map.SucceedAsync(
            "create", [$"--server=a={A.ConnectionString}", $"--server=b={B.ConnectionString}", .. names]);
        return map;
    }

    /// <summary>Writes a new file. Returns its path.</summary>
    public async Task<string> WriteAsync(string text)
    {
        var path = Path.Combine(Folder, Path.GetRandomFileName());
        await File.WriteAllTextAsync(path, text);
        return path;
    }

    public async Task DisposeAsync()
    {
        _owned.ForEach(owned => owned.Dispose());
        await (_store?.DisposeAsync() ?? ValueTask.CompletedTask);
        Directory.Delete(Folder, recursive: true);
    }
}
