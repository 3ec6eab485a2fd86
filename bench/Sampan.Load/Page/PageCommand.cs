using System.CommandLine;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Sampan.Load.Kit;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;
using static Sampan.Load.Page.MarkdownPage;

namespace Sampan.Load.Page;

/// <summary>Runs the commands of the page of benchmark results, and writes their tables into the page.</summary>
internal static class PageCommand
{
    private const string Page = "bench/README.md", Method = "## Method";

    /// <summary>Returns the command <c>page</c>.</summary>
    public static Command Command()
    {
        var only = new Option<string[]>("--only")
        {
            Description = "Repeats only the commands that contain this text. The page must be of this commit.",
        };
        var command = new Command("page", $"Runs each command of {Page}, and writes its tables and the README's.")
        {
            only,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            try
            {
                await WriteAsync(parsed.GetValue(only) ?? [], cancellation);
                return 0;
            }
            catch (InvalidDataException problem)
            {
                await Console.Error.WriteLineAsync(problem.Message, cancellation);
                return 1;
            }
        });
        return command;
    }

    private static async Task WriteAsync(string[] only, CancellationToken cancellation)
    {
        var page = new MarkdownPage(Path.Combine(RepositoryRoot.Path, Page));
        string[] all = [.. page.Lines.Where(line => line.StartsWith("load ", StringComparison.Ordinal))];
        var chosen = only.Length == 0 ? all : [.. only.SelectMany(Find).Distinct(StringComparer.Ordinal)];
        var conditions = await DescribeConditionsAsync();
        if (only.Length > 0 && !conditions.SequenceEqual(page.TableAfter(Method), StringComparer.Ordinal))
        {
            throw new InvalidDataException("The page is from another commit or machine, so omit --only.");
        }

        // An interrupted run must not leave old figures under the new commit.
        Array.ForEach(chosen, command => page.Replace(command, ["| Not measured |", "|---|"]));
        page.Replace(Method, conditions);
        foreach (var command in chosen)
        {
            await Console.Error.WriteLineAsync(command, cancellation);
            page.Replace(command, await MeasureAsync(command, cancellation));
        }

        PageSummary.Write(page, all, new MarkdownPage(Path.Combine(RepositoryRoot.Path, "README.md")));

        string[] Find(string text) =>
            Array.FindAll(all, line => line.Contains(text, StringComparison.Ordinal)) is { Length: > 0 } found
                ? found
                : throw new InvalidDataException($"--only is '{text}'; it must be a part of a command in {Page}.");
    }

    private static async Task<string[]> MeasureAsync(string command, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "Sampan.Load"),
            [.. command.Split(' ')[1..], "--program", Programs.Sampan, "--port", $"{Programs.FirstPort}"]);
        var (code, output, error) = await ChildProcess.RunAsync(start, cancellation: cancellation);
        await Console.Error.WriteLineAsync(error + output, cancellation);

        // The exit code is 1 for a missed goal. Goals with the limit 0 count failed requests and wrong results.
        var lines = output.Split('\n');
        if (code > 1 || !output.Contains('|', StringComparison.Ordinal) || Array.Exists(lines, IsFailure))
        {
            throw new InvalidDataException($"`{command}` has failed, or some of its requests have.");
        }

        var table = output.Split("\n\n", StringSplitOptions.TrimEntries).Where(block => block.StartsWith('|'))
            .OrderBy(block => block.StartsWith(Figures.Head, StringComparison.Ordinal)).First().Split('\n');
        return table[0] is Figures.Head ? [.. table.Select(row => RowOf(CellsOf(row)[..2]))] : table;

        static bool IsFailure(string line) => line.StartsWith('|')
            ? CellsOf(line) is [_, _, "at most 0", "MISSED"]
            : line.Split(' ') is [not "0", "requests", "failed.", ..] or [_, "requests", "failed.", not "0", ..];
    }

    private static async Task<string[]> DescribeConditionsAsync()
    {
        if (await GitAsync("status", "--porcelain") is { Length: > 0 } changes)
        {
            throw new InvalidDataException($"The page names a commit, but these files are not committed:\n{changes}");
        }

        var processor = File.ReadLines("/proc/cpuinfo")
            .FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))?.Split(':')[1].Trim();
        var etcd = Programs.Etcd is { } path ? await ChildProcess.OutputOfAsync(path, "--version") : "none";
        return
        [
            "| Condition | Value |",
            "|---|---|",
            RowOf("Last commit that changed `src`", await GitAsync("log", "-1", "--format=%h")),
            RowOf("Processor", $"{Environment.ProcessorCount} cores, {processor}"),
            RowOf("Memory", $"{GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 30} GiB"),
            RowOf("System", $"{RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}"),
            RowOf("etcd", etcd.Split('\n')[0].Split(' ')[^1]),
        ];

        static async Task<string> GitAsync(params string[] arguments) =>
            (await ChildProcess.OutputOfAsync("git", ["-C", RepositoryRoot.Path, .. arguments, "--", "src"])).Trim();
    }
}
