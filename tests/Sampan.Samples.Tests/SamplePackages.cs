using System.Diagnostics;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Samples.Tests;

/// <summary>
/// Makes the packages in a local folder and builds the samples from them, as a user does, one of them with Native AOT.
/// Programs can be made from the templates too.
/// Packages that are not Sampan's come from the folder of the machine. Nothing is left in the global folder, because
/// the version is always the same.
/// </summary>
public sealed class SamplePackages : IAsyncLifetime
{
    // The limit only ends a program that hangs.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(10);

    private static readonly string[] _packed =
    [
        "Alarms", "Aspire.Hosting", "AspNetCore", "Base", "Client", "ClusterTesting", "Commands", "Configuration",
        "Discovery", "Discovery.Server", "Embedding", "Engine", "Etcd", "Etcd.Machine", "Etcd.Runtime", "EtcdClient",
        "Grpc", "Hosting", "Io", "KeyValues", "Linearizability", "Locks", "Model", "MultiRaft",
        "MultiRaft.Abstractions", "Mvcc", "Placement", "Protocol", "Raft", "Regions", "Regions.Machine", "RocksDb",
        "Sagas", "Sagas.EntityFrameworkCore", "Server", "Services", "Simulation", "Storage", "Store", "Templates",
        "Testing", "Transport",
    ];

    private static readonly string[] _samples =
    [
        "Bank/Bank", "Bank/Transfers", "Counter", "EmbeddedKv", "Elector", "Grains", "Invoices", "KeyValues",
        "Orders/Orders", "Orders/Payments", "Orders/AppHost",
    ];

    // The packages for services are marked as compatible with Native AOT. This sample shows that they are.
    private const string NativeSample = "Orders/Orders";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-samples-").FullName;

    /// <summary>Returns the program of a sample, which is given by its folder.</summary>
    public string ProgramOf(string sample) => Path.Combine(_folder, sample, "out", Path.GetFileName(sample));

    /// <summary>Returns a new folder for the data of a test.</summary>
    public string NewFolder() => Directory.CreateDirectory(Path.Combine(_folder, Path.GetRandomFileName())).FullName;

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        // One process for all packages needs a third of the time of one for each.
        string[] folders = [Path.Combine(RepositoryRoot.Path, "src"), Path.Combine(RepositoryRoot.Path, "templates")];
        var files = _packed.SelectMany(project => folders.SelectMany(
            folder => Directory.GetFiles(folder, $"Sampan.{project}.csproj", SearchOption.AllDirectories)));
        var all = Path.Combine(_folder, "all.proj");
        await File.WriteAllTextAsync(
            all,
            $"""
            <Project>
              <Target Name="Pack">
                <MSBuild Projects="{string.Join(';', files)}" Targets="Pack" BuildInParallel="true"
                  Properties="Configuration=Release;NoBuild=true;PackageOutputPath={Packages}" />
              </Target>
            </Project>
            """);
        await RunAsync(RepositoryRoot.Path, "msbuild", all, "-t:Pack", "-m", "-v:q");
        await RunAsync(
            _folder, ["new", "install", Directory.GetFiles(Packages, "Sampan.Templates.*.nupkg").Single(), .. Hive]);

        foreach (var sample in _samples)
        {
            var copy = CopyOf(sample, Path.Combine(_folder, sample));
            string[] build = string.Equals(sample, NativeSample, StringComparison.Ordinal) && HasLinker
                ? ["publish", "-p:PublishAot=true", "-warnaserror"]
                : ["build"];
            await BuildAsync(copy, [.. build, "-c", "Release", "-o", "out"]);
        }
    }

    /// <summary>Copies the files of a sample's project to a folder, which it returns.</summary>
    public static string CopyOf(string sample, string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var file in Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "samples", sample)))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        return folder;
    }

    /// <summary>Creates a program from a template, in a folder of its name, which it returns.</summary>
    public async Task<string> CreateAsync(string template, string name, string parent)
    {
        await RunAsync(parent, ["new", template, "-n", name, "--no-restore", .. Hive]);
        return Path.Combine(parent, name);
    }

    /// <summary>Runs a command of the .NET SDK that finds the packages. Returns its output.</summary>
    public Task<string> BuildAsync(string folder, params string[] arguments) => RunAsync(
        folder,
        [
            .. arguments,
            $"-p:RestoreAdditionalProjectSources={Packages}",
            $"-p:RestorePackagesPath={Path.Combine(_folder, "restored")}",
            $"-p:RestoreFallbackFolders={GlobalPackages}",
        ]);

    /// <inheritdoc/>
    public Task DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return Task.CompletedTask;
    }

    private string Packages => Path.Combine(_folder, "packages");

    // The installed templates of the user stay as they are.
    private string[] Hive => ["--debug:custom-hive", Path.Combine(_folder, "templates")];

    private static bool HasLinker => File.Exists("/usr/bin/clang") || File.Exists("/usr/bin/gcc");

    private static string GlobalPackages => Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    private static async Task<string> RunAsync(string folder, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        });
        using var limit = new CancellationTokenSource(_limit, TimeProvider.System);
        var output = await process!.StandardOutput.ReadToEndAsync(limit.Token);
        await process.WaitForExitAsync(limit.Token);
        Assert.True(process.ExitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{output}");
        return output;
    }
}
