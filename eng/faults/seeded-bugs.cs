#:property PublishAot=false

// Inserts the bugs of eng/faults/seeded-bugs into a copy of the sources, builds it, and searches seeds of the simulator
// for each bug: `dotnet run -c Release eng/faults/seeded-bugs.cs -- [build | find]`. The last lines count the bugs
// that were found. The exit code is 0 only if all were found. eng/sim --seeded-bugs does the same, and
// `eng/sim --help` describes the options of find.

using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

var root = Environment.CurrentDirectory;
while (!File.Exists(Path.Combine(root, "Sampan.slnx")))
{
    root = Path.GetDirectoryName(root) ?? throw new InvalidOperationException("Run this inside the repository.");
}

var set = args.Contains("--more") ? "more" : args.Contains("--lives") ? "lives" : "";
var isLives = set is "lives";
var folder = Path.Combine(root, "eng", "faults", "seeded-bugs", set);
var tree = Path.Combine(root, "artifacts", $"seeded-bugs-{set}".TrimEnd('-'));
var runner = Path.Combine(tree, isLives ? "tests/Sampan.Lives.Tests" : "runner");
var bugs = Directory.GetFiles(folder, "*.bug").Order(StringComparer.Ordinal)
    .Select(Bug.Read).ToArray();
var stamp = Path.Combine(tree, "built");
if (args is ["build", ..] || !File.Exists(stamp) || File.ReadAllText(stamp) != Fingerprint())
{
    Build();
}

return args is ["build", ..] ? 0 : Find();

void Build()
{
    var sources = new SortedDictionary<string, string>(StringComparer.Ordinal);
    foreach (var file in new[] { "Directory.Packages.props", "Directory.Build.props", "global.json" })
    {
        sources[file] = File.ReadAllText(Path.Combine(root, file));
    }

    foreach (var file in ProductFiles().Concat(LivesFiles()))
    {
        sources[Path.GetRelativePath(root, file)] = File.ReadAllText(file);
    }

    foreach (var file in PlacementFiles().Concat(RestoreFiles()))
    {
        sources[$"runner/{Path.GetFileName(file)}"] = File.ReadAllText(file);
    }

    for (var i = 0; i < bugs.Length; i++)
    {
        bugs[i].InsertInto(sources, i + 1);
    }

    sources["src/engine/Sampan.Base/SeededBug.cs"] = Sources.SeededBug;
    foreach (var project in Directory.GetDirectories(Path.Combine(root, "src"))
        .SelectMany(parent => Directory.GetDirectories(parent, "Sampan.*")))
    {
        sources[$"{Path.GetRelativePath(root, project)}/RunnerFriend.cs"] =
            """[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("runner")]""";
    }

    sources["runner/runner.csproj"] = Sources.Runner;
    sources["runner/Hunter.cs"] = Sources.Hunter;
    sources["runner/Program.cs"] = string.Join('\n', File.ReadAllLines(Path.Combine(root, "eng", "faults", "sim.cs"))
        .Where(line => !line.StartsWith("#:"))
        .Select(line => line.StartsWith("var seed = ") ? Sources.Hunt + line : line));
    sources["tests/Sampan.Lives.Tests/Program.cs"] = Sources.LivesHunter;
    Update(sources);
    var build = Start(
        "dotnet", ["build", "-c", "Release", "-v", "quiet", "-m:2", "--nologo", .. Sources.Quiet], runner);
    var output = build.StandardOutput.ReadToEnd();
    build.WaitForExit();
    if (build.ExitCode != 0)
    {
        Console.WriteLine(output);
        throw new InvalidOperationException("The sources with the bugs do not build.");
    }

    File.WriteAllText(stamp, Fingerprint());
}

int Find()
{
    var wanted = Text("--bugs")?.Split(',');
    var chosen = bugs.Select((bug, i) => (Bug: bug, Number: i + 1))
        .Where(one => wanted is null || wanted.Contains(one.Bug.Name)).ToArray();
    var findings = new Finding?[chosen.Length];
    var watch = Stopwatch.StartNew();
    var next = -1;
    Parallel.For(0, (int)Read("--jobs", 2), _ =>
    {
        using var hunter = Start("dotnet", [$"bin/Release/net11.0/{Path.GetFileName(runner)}.dll", "hunt"], runner);
        while (Interlocked.Increment(ref next) is var i && i < chosen.Length)
        {
            findings[i] = Look(hunter, chosen[i].Bug, chosen[i].Number);
            Console.WriteLine($"{watch.Elapsed:mm\\:ss} {findings[i]}");
        }

        hunter.StandardInput.Close();
        hunter.WaitForExit();
    });
    Console.WriteLine();
    Console.WriteLine("| bug | found by | seeds | description | first failure |\n|---|---|--:|---|---|");
    foreach (var finding in findings)
    {
        Console.WriteLine(finding?.ToRow());
    }

    var found = findings.Where(finding => finding?.Seeds > 0).ToArray();
    var seeds = found.Select(finding => finding!.Seeds).Order().ToArray();
    var outside = found.Count(finding => !finding!.IsProduction);
    Console.WriteLine();
    Console.WriteLine($"median of seeds: {(seeds.Length == 0 ? 0 : seeds[seeds.Length / 2])}, most: "
        + $"{seeds.LastOrDefault()}; {outside} found by a checker outside production code");
    foreach (var place in findings.OfType<Finding>().GroupBy(finding => finding.Bug.Place))
    {
        var missed = string.Join(", ", place.Where(one => one.Seeds == 0).Select(one => one.Bug.Name));
        Console.WriteLine($"seeded bugs in {place.Key}: {place.Count(one => one.Seeds > 0)} of {place.Count()} found"
            + (missed.Length > 0 ? $"; not found: {missed}" : ""));
    }

    return found.Length == chosen.Length ? 0 : 1;
}

// Returns the number of a SimulatedWorkload, or of one of the hunter's other simulations. With 0, each seed draws one.
static int WorkloadOf(string bug) => bug switch
{
    "X29" or "X34" or "X35" or "X36" => 3,
    "R11" or "R12" or "R13" => 9,
    ['Y', ..] => 4,
    ['R', ..] => 5,
    ['Q', '2', ..] => 7,
    ['Q', ..] => 6,
    ['V', ..] => 8,
    ['T', ..] => 20,
    ['M', ..] => 30,
    ['L', '2', ..] => 31,
    ['H', ..] => 32,
    ['G', ..] => 33,
    ['K', ..] => 34,
    _ => 0,
};

// Returns the first seed that fails with the bug and passes without it. A seed that also fails without the bug proves
// nothing.
Finding Look(Process hunter, Bug bug, int number)
{
    var first = Read("--base", 1);
    var events = Read("--events", bug.Name.StartsWith('V') ? 30_000 : 10_000);
    var seeds = Read("--seeds", isLives ? 200 : 2000);
    hunter.StandardInput.WriteLine($"{number} {first} {seeds} {events} {WorkloadOf(bug.Name)}");
    var answer = hunter.StandardOutput.ReadLine()
        ?? throw new InvalidOperationException($"{bug.Name}: the search process crashed, see above");
    return answer.Length == 0
        ? new Finding(bug, 0, $"repeat with: eng/sim --seeded-bugs --bugs {bug.Name} --base {first}"
            + (set is "" ? "" : $" --{set}"))
        : new Finding(bug, long.Parse(answer.Split(' ', ',')[1], CultureInfo.InvariantCulture) - first + 1, answer);
}

// Returns a hash of all files on which the build with the bugs depends.
string Fingerprint()
{
    var files = ProductFiles()
        .Concat(Directory.EnumerateFiles(folder)).Concat(PlacementFiles()).Concat(RestoreFiles()).Concat(LivesFiles())
        .Append(Path.Combine(root, "eng/faults/sim.cs")).Append(Path.Combine(root, "eng/faults/seeded-bugs.cs"));
    using var sha = System.Security.Cryptography.IncrementalHash.CreateHash(
        System.Security.Cryptography.HashAlgorithmName.SHA256);
    foreach (var file in files.Order(StringComparer.Ordinal))
    {
        sha.AppendData(Encoding.UTF8.GetBytes(file));
        sha.AppendData(File.ReadAllBytes(file));
    }

    return Convert.ToHexString(sha.GetHashAndReset());
}

IEnumerable<string> ProductFiles() =>
    FilesOf(Path.Combine(root, "src")).Concat(FilesOf(Path.Combine(root, "tests/Sampan.Simulation.Workloads")));

IEnumerable<string> LivesFiles() => !isLives ? [] :
[
    .. FilesOf(Path.Combine(root, "tests/Sampan.Lives.Tests")).Where(path => !path.EndsWith("Tests.cs")),
    .. FilesOf(Path.Combine(root, "tests/Sampan.TestSupport")),
    Path.Combine(root, "tests/server/Sampan.Server.Tests/Queue/KafkaFrames.cs"),
    Path.Combine(root, "eng/packaging/icon.svg"),
];

// The simulator has no placement group. A simulation of its own finds the bugs of placement.
IEnumerable<string> PlacementFiles() =>
    new[] { "PlacementSimulation.cs", "SimulatedCluster.cs", "SimulatedRegion.cs", "TestPlacement.cs" }
        .Select(name => Path.Combine(root, "tests", "regions", "Sampan.Placement.Tests", "Fixture", name));

// The checkers of the simulator follow one log from its start, so restores have a simulation of their own too.
IEnumerable<string> RestoreFiles() =>
    Directory.GetFiles(Path.Combine(root, "tests/testing/Sampan.Simulation.Tests/Scenarios"))
        .Append(Path.Combine(root, "tests/testing/Sampan.Simulation.Tests/LostMajority/SiteSimulation.cs"))
        .Append(Path.Combine(root, "tests/testing/Sampan.Simulation.Tests/LostMajority/RestoreSimulation.cs"));

static bool IsBuilt(string path) => path.Contains("/obj/", StringComparison.Ordinal)
    || path.Contains("/bin/", StringComparison.Ordinal);

static IEnumerable<string> FilesOf(string folder) =>
    Directory.EnumerateFiles(folder, "*.*", SearchOption.AllDirectories).Where(path => !IsBuilt(path));

// Writes only changed files, so that only these are built again.
void Update(IReadOnlyDictionary<string, string> sources)
{
    foreach (var (path, text) in sources)
    {
        var target = Path.Combine(tree, path);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        if (!File.Exists(target) || File.ReadAllText(target) != text)
        {
            File.WriteAllText(target, text);
        }
    }

    foreach (var old in FilesOf(tree).Where(file => !sources.ContainsKey(Path.GetRelativePath(tree, file))).ToArray())
    {
        File.Delete(old);
    }
}

static Process Start(string program, string[] arguments, string folder)
{
    var start = new ProcessStartInfo(program, arguments)
    {
        WorkingDirectory = folder,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    };
    return Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start.");
}

string? Text(string name)
{
    var at = Array.IndexOf(args, name);
    return at < 0 || at + 1 == args.Length ? null : args[at + 1];
}

long Read(string name, long otherwise) =>
    Text(name) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : otherwise;

// The result for one bug. If it was not found, the number of seeds is 0.
internal sealed record Finding(Bug Bug, long Seeds, string Sign)
{
    public bool IsProduction => Sign.Contains("[production code]", StringComparison.Ordinal);

    private string Finder => Seeds == 0 ? "none"
        : IsProduction ? "production code"
        : Regex.Match(Sign, @"\((I-\d+)\)") is { Success: true } match ? match.Groups[1].Value
        : "simulator";

    public override string ToString() =>
        $"{Bug.Name}: {(Seeds == 0 ? "NOT FOUND" : $"{Seeds} seeds, {Finder}")}: {Short}";

    public string ToRow() => $"| {Bug.Name} | {Finder} | {Seeds} | {Bug.What} | {Short.Replace("|", "/")} |";

    private string Short
    {
        get
        {
            var text = Regex.Replace(Sign, @"^seed (\d+), event \d+, [\d.]+ ms, [^:]*: ", "seed $1: ");
            return text.Length > 160 ? text[..160] : text;
        }
    }
}

// A file of eng/faults/seeded-bugs: the removed and the inserted lines, for each source file.
internal sealed record Bug(string Name, string What, IReadOnlyList<(string Path, string Goes, string Comes)> Hunks)
{
    // A bug in the simulator's own version of a component says nothing about the product's version.
    public string Place => Hunks.Any(hunk => hunk.Path.StartsWith("tests/", StringComparison.Ordinal))
        ? "the simulator's imitations"
        : "the product";

    public static Bug Read(string path)
    {
        var lines = File.ReadAllLines(path);
        var hunks = new List<(string, string, string)>();
        for (var i = 1; i < lines.Length;)
        {
            if (lines[i].Length == 0)
            {
                i++;
                continue;
            }

            var file = lines[i++];
            var (goes, comes) = (Take('-'), Take('+'));
            hunks.Add((file, goes, comes));

            string Take(char sign)
            {
                var first = i;
                while (i < lines.Length && lines[i].StartsWith(sign))
                {
                    i++;
                }

                return string.Join('\n', lines[first..i].Select(line => line[1..]));
            }
        }

        var space = lines[0].IndexOf(' ', StringComparison.Ordinal);
        return new Bug(lines[0][..space], lines[0][(space + 1)..], hunks);
    }

    public void InsertInto(IDictionary<string, string> sources, int number)
    {
        foreach (var (path, goes, comes) in Hunks)
        {
            var text = sources[path];
            var at = text.IndexOf(goes, StringComparison.Ordinal);
            if (at < 0 || text.IndexOf(goes, at + 1, StringComparison.Ordinal) >= 0)
            {
                throw new InvalidOperationException(
                    $"{Name}: {path} contains its lines {(at < 0 ? "nowhere" : "more than once")}: the code has "
                    + "changed, so change eng/faults/seeded-bugs too.");
            }

            // Packages for services do not reference Sampan.Base.
            var changed = comes.Replace("SEEDED", path.StartsWith("src/services/", StringComparison.Ordinal)
                ? $"(global::System.Environment.GetEnvironmentVariable(\"SAMPAN_SEEDED_BUG\") == \"{number}\")"
                : $"(global::Sampan.Base.SeededBug.Number == {number})");
            sources[path] = text[..at] + changed + text[(at + goes.Length)..];
        }
    }
}

internal static class Sources
{
    public static readonly string[] Quiet =
    [
        "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
        "-p:GenerateDocumentationFile=false",
    ];

    public const string SeededBug = """
        namespace Sampan.Base;

        /// <summary>The seeded bug that is switched on in this process; 0 for none.</summary>
        public static class SeededBug
        {
            /// <summary>The number of the bug.</summary>
            public static int Number =
                int.TryParse(Environment.GetEnvironmentVariable("SAMPAN_SEEDED_BUG"), out var number) ? number : 0;
        }
        """;

    public const string Hunt = "if (args is [\"hunt\"]) { return Hunter.Run(); }\n";

    // Like Hunter, for the simulated lives.
    public const string LivesHunter = """
        using Sampan.Lives.Tests.Machines;

        CapturedPool.Capture();
        while (Console.ReadLine()?.Split(' ').Select(int.Parse).ToArray()
            is [var bug, var first, var count, _, var kind])
        {
            Console.WriteLine(Enumerable.Range(first, count)
                .Select(seed => Try(bug, seed) is { } sign && Try(0, seed) is null
                    ? $"seed {seed}, a life{sign[sign.IndexOf(':')..]}"
                    : null)
                .FirstOrDefault(sign => sign is not null));

            string? Try(int active, int seed)
            {
                Sampan.Base.SeededBug.Number = active;
                Environment.SetEnvironmentVariable("SAMPAN_SEEDED_BUG", $"{active}");
                Action<World> life = kind switch
                {
                    30 => Sampan.Lives.Tests.Members.Lifetime.Run,
                    31 => Sampan.Lives.Tests.Deployments.Maintainer.Run,
                    32 => Sampan.Lives.Tests.Handlers.Shop.Run,
                    33 => Sampan.Lives.Tests.Sagas.Marketplace.Run,
                    34 => Sampan.Lives.Tests.Watches.WatchedWrites.Run,
                    _ => Sampan.Lives.Tests.Embedded.Operator.Run,
                };
                return World.Run((ulong)seed, life).Failure;
            }
        }
        """;

    // Reads one bug per line and prints the message of the first seed that finds it, or an empty line. One process
    // looks for many bugs, because most of a short run is spent in the JIT compiler.
    public const string Hunter = """
        using Sampan.Base;
        using Sampan.Simulation;

        internal static class Hunter
        {
            private const SimulatedWorkload Placement = (SimulatedWorkload)9;
            private const SimulatedWorkload Restores = (SimulatedWorkload)20;

            // Plain seeds draw neither alarms, which take several times as long, nor regions or the queue.
            private static SimulatedWorkload? _workload;

            public static int Run()
            {
                while (Console.ReadLine() is { } line)
                {
                    var wanted = line.Split(' ').Select(ulong.Parse).ToArray();
                    _workload = wanted[4] == 0 ? null : (SimulatedWorkload)wanted[4];
                    Console.WriteLine(Look((int)wanted[0], wanted[1], wanted[2], (long)wanted[3]));
                }

                return 0;
            }

            private static string Look(int bug, ulong first, ulong count, long events)
            {
                for (var seed = first; seed < first + count; seed++)
                {
                    if (Try(bug, seed, events) is { } sign && Try(bug: 0, seed, events) is null)
                    {
                        return sign;
                    }
                }

                return string.Empty;
            }

            private static string? Try(int bug, ulong seed, long events)
            {
                SeededBug.Number = bug;
                Environment.SetEnvironmentVariable("SAMPAN_SEEDED_BUG", $"{bug}");
                try
                {
                    if (_workload == Placement)
                    {
                        Sampan.Placement.Tests.Fixture.PlacementSimulation.Run(seed);
                        return null;
                    }

                    if (_workload == Restores)
                    {
                        new Sampan.Simulation.Tests.LostMajority.RestoreSimulation(seed).Run();
                        new Sampan.Simulation.Tests.LostMajority.SiteSimulation(seed).Run();
                        return null;
                    }

                    ClusterSimulation.Run(new SimulationOptions { Seed = seed, Events = events, Workload = _workload });
                    return null;
                }
                catch (SimulationFailedException exception)
                {
                    return exception.Message.Split('\n')[0];
                }
                catch (Xunit.Sdk.XunitException exception)
                {
                    return $"seed {seed}, own simulation: {exception.Message.Split('\n')[0]}";
                }
            }
        }
        """;

    public const string Runner = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <IsTestProject>false</IsTestProject>
            <ConcurrentGarbageCollection>false</ConcurrentGarbageCollection>
            <TieredPGO>false</TieredPGO>
            <IsAotCompatible>false</IsAotCompatible>
            <DisableTransitiveProjectReferences>false</DisableTransitiveProjectReferences>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="xunit" />
            <Using Include="Xunit" />
            <ProjectReference Include="../src/testing/Sampan.Simulation/Sampan.Simulation.csproj" />
            <ProjectReference Include="../tests/Sampan.Simulation.Workloads/Sampan.Simulation.Workloads.csproj" />
            <ProjectReference Include="../src/engine/Sampan.Base/Sampan.Base.csproj" />
          </ItemGroup>
        </Project>
        """;
}
