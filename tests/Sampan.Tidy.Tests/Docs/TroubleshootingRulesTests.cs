using System.Text.RegularExpressions;
using Sampan.TestSupport;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Docs;

public sealed partial class TroubleshootingRulesTests
{
    [Fact]
    public void Tests_cause_each_message_of_the_page_and_follow_its_advice() =>
        FindingAssert.None(TroubleshootingRules.Differences(
            Checkout.Read("docs/operate/troubleshooting.md"),
            Checkout.Paths.Where(path => path.StartsWith("tests/", StringComparison.Ordinal)
                && path.EndsWith("Tests.cs", StringComparison.Ordinal)
                && !path.StartsWith("tests/Sampan.Tidy.Tests/", StringComparison.Ordinal)).Select(Checkout.Read)));

    [Fact]
    public void The_catalog_has_one_row_for_each_alert_and_each_problem()
    {
        var page = Checkout.Read("docs/operate/troubleshooting.md");
        var rows = page.Split("\n## ").Single(part => part.StartsWith("Catalog", StringComparison.Ordinal))
            .Split('\n').Select(line => line.Split('|')).Where(cells => cells.Length > 5).ToArray();
        var alerts = Checkout.ReadLines("deploy/alerts.yaml").Select(line => line.Split("- alert: "))
            .Where(parts => parts.Length == 2).Select(parts => parts[1]).Except(["SampanProblem"]);
        var codes = Directory
            .EnumerateFiles(Path.Combine(RepositoryRoot.Path, "src/server"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(path => Code().Matches(File.ReadAllText(path))).Select(match => match.Groups["code"].Value);

        Assert.Equal(alerts.Order(StringComparer.Ordinal), Column(3).Order(StringComparer.Ordinal));
        Assert.All(codes.Append("disk_full"), code => Assert.Single(Column(2), listed => listed == $"`{code}`"));

        IEnumerable<string> Column(int number) => rows[2..].SelectMany(cells => cells[number].Split(
            ',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public void Messages_without_a_test_and_tests_without_a_message_are_reported() => Assert.Equal(
        ["no test causes `two`", "a test causes `four`, which the page does not have"],
        TroubleshootingRules.Differences(
            "| message | cause |\n| `one`, `two` | `cause` |\n| `three` | cause |\n",
            ["TroubleshootingPage.Explains(\"one\");", "TroubleshootingPage.Explains(\n  \"three\"); "
                + "TroubleshootingPage.Explains(\"four\");"]));

    [GeneratedRegex("\\(\\s*\"(?<code>[a-z_]+)\",[^\";]*?Severity\\.", RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex Code();
}
