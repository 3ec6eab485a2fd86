using System.Diagnostics;
using System.Text.RegularExpressions;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

/// <summary>Purpose: each test is run by a workflow, and cannot drop out unnoticed.</summary>
public sealed class WorkflowTests
{
    [Fact]
    public void Workflows_name_only_projects_and_scripts_that_exist()
    {
        var text = string.Concat(Directory.GetFiles(PathOf(".github/workflows")).Select(File.ReadAllText));

        Assert.All(Find(text, @"--project (\S+)"), path => Assert.Single(Directory.GetFiles(PathOf(path), "*.csproj")));
        Assert.All(Find(text, @"((?:eng|\.ci)/[\w/-]+)"), path => Assert.True(File.Exists(PathOf(path)), path));
    }

    [Fact]
    public void Each_nightly_test_is_in_a_part_that_the_workflow_runs()
    {
        var parts = Find(Read("eng/testing/nightly-parts"), @"^([a-z]\S*)");
        var tests = string.Concat(Checkout.Paths.Where(path => path.EndsWith("Tests.cs", StringComparison.Ordinal))
            .Select(Read));

        Assert.Equal(parts, Find(Find(Read(".github/workflows/nightly.yml"), "part: (.+)")[0], @"([\w-]+)"));
        Assert.Equal(parts, Find(tests, """Trait\("Part", "(.+?)"\)"""));
        Assert.Equal(["Nightly", "Slow", "Sweep"], Find(tests, """Trait\("Level", "(.+?)"\)"""));
        Assert.Equal(["Part"], Find(tests, """Trait\("Level", "Nightly"\)\W+(?:Trait\(")?(\w+)"""));
    }

    [Theory]
    [Trait("Level", "Slow")]
    [InlineData("", "kcat is not installed", 0)]
    [InlineData("true", "kcat is not installed", 1)]
    [InlineData("true", "the test files of other projects lack the folder kafka", 1)]
    [InlineData("true", "there are no test files of other projects, in any folder", 0)]
    public async Task An_unexpected_skip_fails_in_CI(string ci, string reason, int failed)
    {
        string[] arguments =
        [
            "-v", $"strict={ci}", "-v", $"expected={PathOf("eng/testing/expected-skips")}",
            "-f", PathOf("eng/testing/summary.awk"),
        ];

        var (code, output, _) = await ChildProcess.RunAsync(
            new ProcessStartInfo("awk", arguments),
            $"<UnitTestResult testName=\"a\" outcome=\"NotExecuted\">\n<Message>{reason}</Message>\n");

        Assert.Equal(failed, code);
        Assert.Contains($"0 passed, {failed} failed", output, StringComparison.Ordinal);
    }

    private static string PathOf(string path) => Path.Combine(RepositoryRoot.Path, path);

    private static string Read(string path) => File.ReadAllText(PathOf(path));

    // Returns the different values of the first group in order. There must be some.
    private static string[] Find(string text, string pattern)
    {
        var matches = Regex.Matches(text, pattern, RegexOptions.Multiline, TimeSpan.FromMinutes(1));
        Assert.NotEmpty(matches);
        return [.. matches.Select(match => match.Groups[1].Value).Distinct().Order(StringComparer.Ordinal)];
    }
}
