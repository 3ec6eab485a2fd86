#:property PublishAot=false

// Runs the tests of the projects that contain a seeded bug while the bug is switched on, and prints which of them fail.
// Options: --bugs A01,B05 (only these), --named (only the tests that tests/scenarios.md names for the bug, which takes
// minutes instead of hours), --more (the bugs of eng/faults/seeded-bugs/more). At the end, it prints a table and the
// bugs for which all tests pass. eng/sim --seeded-bugs --tests does the same.

using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

var root = Environment.CurrentDirectory;
while (!File.Exists(Path.Combine(root, "Sampan.slnx")))
{
    root = Path.GetDirectoryName(root) ?? throw new InvalidOperationException("Run this inside the repository.");
}

string[] more = args.Contains("--more") ? ["--more"] : [];
var tree = Path.Combine(root, "artifacts", more is [] ? "seeded-bugs" : "seeded-bugs-more");
var files = Directory.GetFiles(Path.Combine(root, "eng", "faults", "seeded-bugs", more is [] ? "" : "more"), "*.bug")
    .Order(StringComparer.Ordinal).ToArray();
var chosen = Text("--bugs")?.Split(',');
var scenarios = File.ReadAllLines(Path.Combine(root, "tests", "scenarios.md"));
var wanted = files.Where(IsChosen).SelectMany(TestsOf).Distinct().ToArray();
Build();

var watch = Stopwatch.StartNew();
var failed = new List<(string Bug, string Project, string Test)>();
for (var i = 0; i < files.Length; i++)
{
    if (IsChosen(files[i]))
    {
        var bug = Path.GetFileNameWithoutExtension(files[i]);
        failed.AddRange(TestsOf(files[i]).SelectMany(project =>
            Run(project, i + 1, args.Contains("--named") ? NamedFor(bug, project) : null)
                .Select(test => (bug, project, test))));
        Console.WriteLine($"{watch.Elapsed:hh\\:mm\\:ss} {bug}: {failed.Count(one => one.Bug == bug)} fail");
    }
}

// Tests that also fail without a bug prove nothing.
foreach (var project in wanted)
{
    var own = Run(project, bug: 0, [.. failed.Where(one => one.Project == project).Select(one => one.Test).Distinct()]);
    failed.RemoveAll(one => one.Project == project && own.Contains(one.Test));
}

var names = files.Where(IsChosen).Select(file => Path.GetFileNameWithoutExtension(file)).ToArray();
Console.WriteLine("\n| bug | tests that fail | such as |\n|---|--:|---|");
foreach (var name in names)
{
    var tests = failed.Where(one => one.Bug == name).Select(one => $"`{one.Test}`").ToArray();
    Console.WriteLine($"| {name} | {tests.Length} | {string.Join(", ", tests.Take(3))} |");
}

var silent = names.Where(name => failed.All(one => one.Bug != name)).ToArray();
Console.WriteLine(
    $"\nseeded bugs: {silent.Length} of {names.Length} are not found by these tests: {string.Join(", ", silent)}");

// Builds the sources with the bugs, which eng/faults/seeded-bugs.cs creates, and the unchanged tests.
void Build()
{
    // This searches for no bug, but builds the sources if necessary.
    Do(root, ["run", "-c", "Release", "eng/faults/seeded-bugs.cs", "--", "find", "--bugs", "none", .. more]);
    // Copy all tests, because some projects share files. The copy of the workloads already exists, and has bugs.
    // The server embeds the icon.
    var tests = Directory.EnumerateFiles(Path.Combine(root, "tests"), "*", SearchOption.AllDirectories);
    var unchanged = tests.Where(IsSource).Where(path => !path.Contains("/Sampan.Simulation.Workloads/"));
    foreach (var file in unchanged.Append(Path.Combine(root, "eng", "packaging", "icon.svg")))
    {
        var target = Path.Combine(tree, Path.GetRelativePath(root, file));
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        File.Copy(file, target, overwrite: true);
    }

    foreach (var folder in wanted.Select(FolderOf).Distinct())
    {
        Do(
            folder, "build", "-c", "Release", "-v", "quiet", "-m:1", "--nologo",
            "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false",
            "-p:NoWarn=CS1591");
    }
}

// Returns the class and method of the tests that fail with a bug, of all tests or some. If the test host crashes, the
// whole project fails.
string[] Run(string project, int bug, string[]? only = null)
{
    if (only is [])
    {
        return [];
    }

    // A test project covers a folder of src. The namespace selects the tests of one project in that folder.
    var filters = (only ?? [$"{project}."]).Select(test => $"FullyQualifiedName~{test}");
    string[] some = ["--filter", string.Join('|', filters)];
    var assembly = Path.GetFileNameWithoutExtension(Directory.GetFiles(FolderOf(project), "*.csproj").Single());

    // With a bug, a test may never end.
    string[] limits = ["--blame-hang-timeout", "120s", "--blame-hang-dump-type", "none"];
    var start = new ProcessStartInfo("dotnet", ["test", $"bin/Release/net11.0/{assembly}.dll", .. limits, .. some])
    {
        WorkingDirectory = FolderOf(project),
        RedirectStandardOutput = true,
        RedirectStandardError = true,
        Environment = { ["SAMPAN_SEEDED_BUG"] = bug.ToString(CultureInfo.InvariantCulture), ["TEST_LEVEL"] = "slow" },
    };
    using var run = Process.Start(start)!;
    var errors = run.StandardError.ReadToEndAsync();
    var output = run.StandardOutput.ReadToEnd();
    run.WaitForExit();
    errors.Wait();
    var found = Regex.Matches(output, @"^  Failed [\w.]*?(\w+\.\w+)(\(| \[)", RegexOptions.Multiline)
        .Select(match => match.Groups[1].Value).Distinct().ToArray();
    return run.ExitCode != 0 && found.Length == 0 ? [project] : found;
}

// `Raft: ElectionTests.A_vote_is_not_forgotten` in the row that ends with the bug's name.
string[] NamedFor(string bug, string project) =>
[
    .. scenarios.Where(row => row.EndsWith($"| {bug} |", StringComparison.Ordinal))
        .SelectMany(row => Regex.Matches(row, @"`(\w+): (\w+\.\w+)`"))
        .Where(test => project == $"Sampan.{test.Groups[1].Value}.Tests").Select(test => test.Groups[2].Value),
];

bool IsChosen(string file) => chosen is null || chosen.Contains(Path.GetFileNameWithoutExtension(file));

// The tests of the projects that contain the bug. Some folders of a project have tests of their own.
static IEnumerable<string> TestsOf(string file) => File.ReadLines(file)
    .Where(line => line.StartsWith("src/") || line.StartsWith("tests/"))
    .Select(path => path.Split('/') switch
    {
        ["tests", ..] => "Simulation",
        [_, _, "Sampan.Etcd", "Runtime", ..] => "Etcd.Runtime",
        [_, _, _, var folder and ("Model" or "Engine" or "Store" or "Mvcc" or "Placement"), ..] => folder,
        [_, _, "Sampan.Regions.Protocol", ..] => "Regions.Machine",
        var parts => parts[2]["Sampan.".Length..],
    })
    .Select(name => $"Sampan.{name}.Tests").Distinct();

// The folder of the test project that contains these tests, in the copy.
string FolderOf(string project)
{
    var folder = Directory.GetDirectories(Path.Combine(tree, "tests"))
        .Select(parent => Path.Combine(parent, project)).Single(Directory.Exists);
    return Directory.GetFiles(folder, "*.csproj") is [] ? Path.GetDirectoryName(folder)! : folder;
}

static bool IsSource(string path) => !path.Contains("/obj/") && !path.Contains("/bin/");

static void Do(string folder, params string[] arguments)
{
    using var run = Process.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder })!;
    run.WaitForExit();
    if (run.ExitCode != 0)
    {
        throw new InvalidOperationException($"dotnet {string.Join(' ', arguments)} failed in {folder}");
    }
}

string? Text(string name)
{
    var at = Array.IndexOf(args, name);
    return at < 0 || at + 1 == args.Length ? null : args[at + 1];
}
