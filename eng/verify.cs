#!/usr/bin/env dotnet
#:property PublishAot=false
// Checks a change without writing anything: `dotnet run eng/verify.cs`. It runs a build without warnings, the style
// tests and the check of the formatting. `./.ci/run` runs all tests.
using System.Diagnostics;

var root = FindRoot();
string[][] steps =
[
    ["build", "Sampan.slnx", "-c", "Release", "-m:2", "-v", "quiet", "-warnaserror"],
    ["test", "tests/Sampan.Tidy.Tests", "-c", "Release", "--no-build", "-e", "TEST_LEVEL=slow"],
    ["format", "Sampan.slnx", "whitespace", "--no-restore", "--verify-no-changes", "--exclude", "tests/compatibility"],
];
foreach (var step in steps)
{
    var watch = Stopwatch.StartNew();
    Console.WriteLine($"> dotnet {string.Join(' ', step)}");
    using var process = Process.Start(new ProcessStartInfo("dotnet", step) { WorkingDirectory = root })!;
    process.WaitForExit();
    if (process.ExitCode != 0)
    {
        Console.WriteLine("verify: failed. `dotnet run eng/fix.cs` may repair it.");
        return process.ExitCode;
    }

    Console.WriteLine($"  {watch.Elapsed.TotalSeconds:F1} s");
}

Console.WriteLine("verify: passed.");
return 0;

static string FindRoot()
{
    var folder = new DirectoryInfo(Environment.CurrentDirectory);
    while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Sampan.slnx")))
    {
        folder = folder.Parent;
    }

    return folder?.FullName ?? throw new InvalidOperationException("Run this inside the repository.");
}
