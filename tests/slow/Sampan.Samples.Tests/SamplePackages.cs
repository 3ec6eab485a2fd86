using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Xml.Linq;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>
/// Makes the packages in a local folder and builds the samples from them, as a user does.
/// Programs can be made from the templates too.
/// Packages that are not Sampan's come from the folder of the machine. Nothing is left in the global folder, because
/// the version is always the same.
/// </summary>
public sealed class SamplePackages : IAsyncLifetime
{
    // The limit only ends a program that hangs. On a busy machine, Native AOT has taken more than 10 minutes.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(18);

    private static readonly string[] _samples =
    [
        "Trips/Trips", "Trips/Trips.Tests", "Counter", "EmbeddedKv", "Elector", "Grains", "Invoices", "KeyValues",
        "Orders/Orders", "Orders/Payments", "Orders/AppHost", "Cells/Gateway", "Cells/Shop", "EveryPart", "Reminders",
        "Wallet", "ReplicatedSqlite/Ledger", "ReplicatedSqlite/Ledger.Tests", "ReplicatedRocks",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-samples-").FullName;
    private readonly HashSet<string> _native = [];

    /// <summary>Returns the program of a sample, which is given by its folder.</summary>
    public string ProgramOf(string sample) => Path.Combine(
        _folder, sample, _native.Contains(sample) ? "native" : "bin/Release/net11.0", Path.GetFileName(sample));

    /// <summary>Returns a new folder for the data of a test.</summary>
    public string NewFolder() => Directory.CreateDirectory(Path.Combine(_folder, Path.GetRandomFileName())).FullName;

    /// <inheritdoc/>
    public async Task InitializeAsync()
    {
        // One process for all packages needs a third of the time of one for each.
        string[] folders = [Path.Combine(RepositoryRoot.Path, "src"), Path.Combine(RepositoryRoot.Path, "templates")];
        var files = folders.SelectMany(
            folder => Directory.GetFiles(folder, "Sampan.*.csproj", SearchOption.AllDirectories));
        var all = Path.Combine(_folder, "all.proj");
        await File.WriteAllTextAsync(
            all,
            $"""
            <Project>
              <Target Name="Pack">
                <MSBuild Projects="{string.Join(';', files)}" Targets="Pack"
                  Properties="Configuration=Release;NoBuild=true;IncludeSymbols=false;PackageOutputPath={Packages}" />
              </Target>
            </Project>
            """);
        await RunAsync(RepositoryRoot.Path, "msbuild", all, "-t:Pack", "-v:q");
        await RunAsync(
            _folder, ["new", "install", Directory.GetFiles(Packages, "Sampan.Templates.*.nupkg").Single(), .. Hive]);

        // The same is true for the samples. As parts of one solution, they are restored and built only once.
        foreach (var sample in _samples)
        {
            CopyOf(sample, Path.Combine(_folder, sample));
        }

        var projects = _samples.Select(sample => $"<Project Path=\"{sample}/{Path.GetFileName(sample)}.csproj\" />");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "samples.slnx"), $"<Solution>{string.Concat(projects)}</Solution>");
        await BuildAsync(_folder, "build", "samples.slnx", "-c", "Release", "-m:1");
    }

    /// <summary>Installs the .NET tool in a folder. Returns its command.</summary>
    public async Task<string> InstallToolAsync(string folder)
    {
        await RunAsync(folder, "tool", "install", "Sampan.Cli", "--tool-path", "tool", "--source", Packages);
        return Path.Combine(folder, "tool", "sampan");
    }

    /// <summary>Compiles the program of a sample with Native AOT, if this machine can link it.</summary>
    public async Task MakeNativeAsync(string sample)
    {
        if (HasLinker && _native.Add(sample))
        {
            var folder = Path.Combine(_folder, sample);
            await BuildAsync(
                folder, "publish", "-c", "Release", "-p:PublishAot=true", "-p:NativeDebugSymbols=false",
                "-p:DebugType=none", "-warnaserror", "-o", "native");
        }
    }

    /// <summary>Copies the files of a sample's project to a folder, which it returns.</summary>
    public static string CopyOf(string sample, string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var file in Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "samples", sample)))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)), overwrite: true);
        }

        return folder;
    }

    /// <summary>
    /// Builds a project of this checkout with the libraries of a commit, and with the version of .NET that the commit
    /// was released for. Returns the folder of the program, which contains that runtime.
    /// </summary>
    public static async Task<string> BuildEarlierAsync(string commit, string project, string folder)
    {
        const string Unpack = "git -C \"$0\" archive \"$1\" | tar -x -C \"$2\"";
        await ChildProcess.OutputOfAsync("sh", "-c", Unpack, RepositoryRoot.Path, commit, folder);
        var copy = CopyOf($"../{project}", $"{folder}/{project}");
        File.Delete($"{folder}/global.json");
        var framework = XDocument.Load($"{folder}/Directory.Build.props").Descendants("TargetFramework").Single().Value;
        var projectFile = Directory.GetFiles(copy, "*.csproj").Single();
        var document = XDocument.Load(projectFile);
        document.Descendants("TargetFramework").Single().Value = framework;
        await File.WriteAllTextAsync(projectFile, $"{document}");
        await ChildProcess.OutputOfAsync(
            "dotnet", "publish", copy, "-c", "Release", "-v", "q", "-m:1", "-o", $"{copy}/program",
            "--use-current-runtime", "--self-contained", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false");
        return $"{copy}/program";
    }

    /// <summary>Creates a program from a template, in a folder of its name, which it returns.</summary>
    public async Task<string> CreateAsync(string template, string name, string parent, params string[] options)
    {
        await RunAsync(parent, ["new", template, "-n", name, "--no-restore", .. options, .. Hive]);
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
            "-p:NuGetAudit=false", // It needs the network, and its warnings would be errors.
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

    /// <summary>The folder into which NuGet downloads the packages of this user.</summary>
    internal static string GlobalPackages => Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    private static async Task<string> RunAsync(string folder, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            UseShellExecute = false,
            Environment =
            {
                // Other nodes of MSBuild would outlive the tests.
                ["MSBUILDDISABLENODEREUSE"] = "1",
                // The build of an AppHost gets Aspire's orchestrator with dnx, which is in the folder of .NET.
                ["PATH"] = Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}../../..")
                    + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
                // Rare garbage collections without threads of their own need less CPU time.
                ["DOTNET_gcServer"] = "0",
                ["DOTNET_gcConcurrent"] = "0",
                ["DOTNET_GCgen0size"] = "0x8000000",
            },
        }) ?? throw new InvalidOperationException("dotnet did not start");
        using var limit = new CancellationTokenSource(_limit, TimeProvider.System);
        await using var hung = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        var output = await process.StandardOutput.ReadToEndAsync(limit.Token);
        await process.WaitForExitAsync(limit.Token);
        Assert.True(process.ExitCode == 0, $"dotnet {string.Join(' ', arguments)}\n{output}");
        return output;
    }
}
