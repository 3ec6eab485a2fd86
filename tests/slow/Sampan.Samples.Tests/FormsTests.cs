using System.Diagnostics;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>
/// Purpose: each form in which Sampan is delivered has all its parts, which <c>eng/packaging/every-part</c> uses.
/// <c>eng/packaging/test</c> does the same with the files of a release, including the Debian package and the image.
/// </summary>
/// <remarks>
/// To save time, the application with the libraries does not run against the forms that have the tool's assemblies.
/// </remarks>
[Collection(nameof(SamplePackages))]
public sealed class FormsTests(SamplePackages packages, FormsTests.Postgres postgres)
    : IClassFixture<FormsTests.Postgres>
{
    private readonly string _folder = packages.NewFolder();
    private readonly int[] _ports = Ports.Take(3);

    private static string Built => Path.Combine(RepositoryRoot.Path, "src/Sampan.Cli/bin/Release/net11.0/sampan");

    private string Application => packages.ProgramOf("EveryPart");

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public Task The_checkout_has_all_parts() => ServeAndUseAsync(application: null, Built);

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task The_tool_has_all_parts_and_the_library_for_Alpine()
    {
        await ServeAndUseAsync(Application, await packages.InstallToolAsync(_folder));
        Assert.Equal(2, Directory.GetFiles(_folder, "librocksdb-musl.so", SearchOption.AllDirectories).Length);
    }

    [PublishedFact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task The_archive_has_all_parts_after_the_commands_of_the_manual()
    {
        // An archive has these files. The commands get another root.
        var archive = Directory.CreateDirectory(Path.Combine(_folder, "archive")).FullName;
        string[] folders = [Path.GetFullPath("..", TestedProgram.Path), $"{RepositoryRoot.Path}/deploy"];
        foreach (var file in folders.SelectMany(Directory.GetFiles))
        {
            File.CreateSymbolicLink(Path.Combine(archive, Path.GetFileName(file)), file);
        }

        var commands = File.ReadLines(Path.Combine(RepositoryRoot.Path, "docs/operate/cluster.md"))
            .Where(line => line.StartsWith("install ", StringComparison.Ordinal))
            .Select(line => line.Replace(" /", " ../root/", StringComparison.Ordinal));
        using var install = new ChildProcess(new ProcessStartInfo(
            "sh", ["-ec", $"mkdir -p ../root/usr/local/bin ../root/etc/systemd/system\n{string.Join('\n', commands)}"])
        {
            WorkingDirectory = archive,
        });
        Assert.True(await install.EndAsync() == 0, install.Output);
        await ServeAndUseAsync(Application, Path.Combine(_folder, "root/usr/local/bin/sampan"));
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public Task The_server_of_an_AppHost_has_all_parts() => ServeAndUseAsync(
        application: null,
        "dotnet",
        Path.GetFullPath("../sampan-server/sampan.dll", packages.ProgramOf("Orders/AppHost")));

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task A_LocalServer_has_all_parts()
    {
        using var server = new ChildProcess(Application, "local");
        var endpoint = new Uri(await server.LineAsync("http://")).Authority;
        await UseAsync(server, (endpoint, await server.LineAsync("127.0.0.1:")), Application, Built);
        server.Input.Close();
        Assert.Equal(0, await server.EndAsync());
    }

    [WineFact]
    [Trait("Level", "Nightly"), Trait("Part", "wine")]
    public async Task The_program_for_Windows_has_all_parts()
    {
        var wine = new Wine();
        try
        {
            await wine.InitializeAsync();
            var variables = wine.Variables.Select(variable => $"{variable.Name}={variable.Value}");
            var program = Path.Combine(WineFactAttribute.Programs, "sampan", "sampan.exe");
            await ServeAndUseAsync(application: null, ["env", .. variables, Wine.Program, program]);
        }
        finally
        {
            await wine.DisposeAsync();
        }
    }

    private async Task ServeAndUseAsync(string? application, params string[] sampan)
    {
        var (endpoint, peer) = ($"127.0.0.1:{_ports[0]}", $"http://127.0.0.1:{_ports[1]}");
        var kafka = $"127.0.0.1:{_ports[2]}";
        string[] arguments =
        [
            .. sampan[1..], "server", "--data-dir", "data", "--listen-client-urls", $"http://{endpoint}",
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--listen-kafka-address", kafka,
        ];
        using var server = new ChildProcess(new ProcessStartInfo(sampan[0], arguments) { WorkingDirectory = _folder });
        await server.LineAsync("ready to serve client requests");
        await UseAsync(server, (endpoint, kafka), application, sampan);
    }

    private async Task UseAsync(
        ChildProcess server, (string Clients, string Kafka) addresses, string? application, params string[] sampan)
    {
        var start = new ProcessStartInfo(
            Path.Combine(RepositoryRoot.Path, "eng/packaging/every-part"), [addresses.Clients, .. sampan]);
        start.Environment["KAFKA"] = addresses.Kafka;
        start.Environment["APPLICATION"] = application;
        start.Environment["POSTGRES"] = postgres.Server?.ConnectionString.Split(";Database=")[0];
        using var script = new ChildProcess(start);
        await server.WhileRunningAsync(script.LineAsync("members: "));
        Assert.Equal(0, await script.EndAsync());
    }

    /// <summary>The server for shards, if PostgreSQL is installed. Otherwise the script skips this part.</summary>
    public sealed class Postgres : IDisposable
    {
        internal PostgresServer? Server { get; } =
            PostgresServer.Absence is null ? new(Ports.Take(1)[0], isDurable: false) : null;

        public void Dispose() => Server?.Dispose();
    }
}
