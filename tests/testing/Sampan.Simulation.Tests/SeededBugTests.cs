using Sampan.TestSupport;
using Xunit.Abstractions;

namespace Sampan.Simulation.Tests;

/// <summary>Tests that the simulator finds the seeded bugs.</summary>
public sealed class SeededBugTests(ITestOutputHelper output)
{
    /// <summary>The first letters of the bugs. Each has its own test, so that no test looks as if it hangs.</summary>
    public static TheoryData<string> Letters() =>
        [.. Files().Select(file => NameOf(file)[..1]).Distinct(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Letters))]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeded-bugs")]
    public async Task The_simulator_finds_the_seeded_bugs(string letter)
    {
        var bugs = Files().Select(NameOf).Where(name => name.StartsWith(letter, StringComparison.Ordinal)).ToArray();
        var search = await Repository.RunAsync(
            Path.Combine(RepositoryRoot.Path, "eng", "sim"), "--seeded-bugs", "--bugs", string.Join(',', bugs));
        output.WriteLine(search.Output);
        Assert.Equal(0, search.Code);
        Assert.All(bugs, bug => Assert.Contains($"| {bug} |", search.Output, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeded-bugs")]
    public async Task The_lives_of_handlers_sagas_and_watches_find_their_seeded_bugs()
    {
        var bugs = string.Join(',', Files("lives").Select(NameOf).Where(name => name[0] is 'G' or 'H' or 'K'));
        var search = await Repository.RunAsync(
            Path.Combine(RepositoryRoot.Path, "eng", "sim"), "--seeded-bugs", "--lives", "--bugs", bugs);
        output.WriteLine(search.Output);
        Assert.Equal(0, search.Code);
        Assert.Contains("| H01 |", search.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_readme_counts_the_bugs_in_the_product_and_in_imitations_separately()
    {
        var readme = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "eng", "faults", "seeded-bugs", "README.md"));
        var imitated = Files().Where(file => Hunks(File.ReadAllLines(file))
            .Any(hunk => hunk.Path.StartsWith("tests/", StringComparison.Ordinal))).Select(NameOf).ToArray();
        Assert.Contains(
            $"{Files().Length - imitated.Length} bugs are in the product, and {imitated.Length} are in",
            readme,
            StringComparison.Ordinal);
        Assert.All(imitated, bug => Assert.Contains($"| {bug} |", readme, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_seeded_bug_has_its_place_in_the_code()
    {
        foreach (var file in Files().Concat(Files("more")).Concat(Files("lives")))
        {
            var text = File.ReadAllText(file).ReplaceLineEndings("\n");
            Assert.StartsWith(NameOf(file) + " ", text, StringComparison.Ordinal);
            foreach (var (path, goes) in Hunks(text.Split('\n')))
            {
                var code = File.ReadAllText(Path.Combine(RepositoryRoot.Path, path)).ReplaceLineEndings("\n");
                Assert.True(code.Split(goes).Length == 2, $"{file}: its lines must stand exactly once in {path}");
            }
        }
    }

    private static string NameOf(string file) => Path.GetFileNameWithoutExtension(file);

    private static string[] Files(string below = "")
    {
        var folder = Path.Combine(RepositoryRoot.Path, "eng", "faults", "seeded-bugs", below);
        return [.. Directory.GetFiles(folder, "*.bug").Order(StringComparer.Ordinal)];
    }

    // Returns the path of each file and the lines that are removed from it.
    private static IEnumerable<(string Path, string Goes)> Hunks(string[] lines)
    {
        for (var i = 0; i < lines.Length; i++)
        {
            if (lines[i].Split('/') is ["src" or "tests", ..])
            {
                var goes = lines[(i + 1)..].TakeWhile(line => line.StartsWith('-')).Select(line => line[1..]);
                yield return (lines[i], string.Join('\n', goes));
            }
        }
    }
}
