using System.Text.RegularExpressions;
using Sampan.TestSupport;

namespace Sampan.Base.Tests;

/// <summary>Purpose: the cases of the setting <c>Defaults</c> agree in their table, the manual and the code.</summary>
public sealed partial class DefaultCaseTests
{
    private const string Manual = "docs/reference/defaults.md";

    // An application must review every case before it can adopt a release.
    private const int CasesOf04Max = 5;

    private static readonly DefaultCase[] _cases = Enum.GetValues<DefaultCase>();

    [Fact]
    public void Each_case_has_one_row_in_the_manual()
    {
        var rows = ReadRows();

        AssertNone(
            $"These cases need exactly one row in {Manual}",
            Enum.GetNames<DefaultCase>().Where(name => rows.Count(row => row.Name == name) != 1));
    }

    [Fact]
    public void Each_row_of_the_manual_names_a_case() => AssertNone(
        $"These rows of {Manual} need a second cell such as \"0.3 <!-- EmptyStores -->\" that names a DefaultCase",
        ReadRows().Where(row => !Enum.IsDefined(typeof(DefaultCase), row.Name)).Select(row => row.Text));

    [Fact]
    public void The_manual_has_the_release_of_each_case() => AssertNone(
        $"The releases in {Manual} and in DefaultCaseTable differ",
        from row in ReadRows()
        join one in _cases on row.Name equals one.ToString()
        let release = DefaultCaseTable.ReleaseOf(one).ToString()
        where row.Release != release
        select $"{one}: {row.Release} and {release}");

    [Fact]
    public void The_product_asks_for_each_case()
    {
        var asked = Directory.EnumerateFiles($"{RepositoryRoot.Path}/src", "*.cs", SearchOption.AllDirectories)
            .Where(path => Path.GetFileName(path) != $"{nameof(DefaultCaseTable)}.cs")
            .SelectMany(File.ReadLines)
            .Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
            .SelectMany(line => CaseInCode().Matches(line))
            .Select(match => match.Groups["name"].Value);

        AssertNone("No code in src asks for these cases", Enum.GetNames<DefaultCase>().Except(asked));
    }

    [Fact]
    public void Release_04_has_at_most_five_cases()
    {
        var added = _cases.Where(one => DefaultCaseTable.ReleaseOf(one) == ReleaseDefaults.Release04).ToArray();

        Assert.True(added.Length <= CasesOf04Max, $"Release 0.4 has too many cases: {string.Join(", ", added)}");
    }

    [Fact]
    public void A_release_has_its_own_cases_and_those_of_earlier_releases() => Assert.All(_cases, one =>
    {
        Assert.False(ReleaseDefaults.Release02.Has(one));
        Assert.Equal(DefaultCaseTable.ReleaseOf(one) == ReleaseDefaults.Release03, ReleaseDefaults.Release03.Has(one));
        Assert.True(ReleaseDefaults.Release04.Has(one));
    });

    [Fact]
    public void The_default_value_is_release_02() => Assert.Equal(ReleaseDefaults.Release02, default);

    [Theory]
    [InlineData(null, "0.2", true)]
    [InlineData(" ", "0.2", true)]
    [InlineData("0.2", "0.2", true)]
    [InlineData("0.2.0", "0.2", true)]
    [InlineData(" 0.3 ", "0.3", true)]
    [InlineData("0.3.0", "0.3", true)]
    [InlineData("0.4", "0.4", true)]
    [InlineData("0.4.0", "0.4", true)]
    [InlineData("0.3.1", "0.2", false)]
    [InlineData("0.5", "0.2", false)]
    public void The_setting_selects_a_release(string? text, string release, bool isValid)
    {
        Assert.Equal(release, ReleaseDefaults.Of(text).ToString());
        Assert.Equal(isValid, ReleaseDefaults.IsValid(text));
    }

    private static void AssertNone(string problem, IEnumerable<string> findings)
    {
        var all = findings.ToArray();
        Assert.True(all.Length == 0, $"{problem}:\n{string.Join('\n', all)}");
    }

    // The table before the first section shows where to set the value. All later tables list cases.
    private static Row[] ReadRows() =>
    [
        .. from line in File.ReadLines($"{RepositoryRoot.Path}/{Manual}")
               .SkipWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
           where line.StartsWith('|') && !TableHead().IsMatch(line)
           let cell = ReleaseCell().Match(line)
           select new Row(line, cell.Groups["name"].Value, cell.Groups["release"].Value),
    ];

    [GeneratedRegex(@"\bDefaultCase\.(?<name>\w+)", RegexOptions.None, 10_000)]
    private static partial Regex CaseInCode();

    [GeneratedRegex(@"^\|( Case \||---)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex TableHead();

    [GeneratedRegex(@"^\|[^|]+\| (?<release>\S+) <!-- (?<name>\w+) --> \|", RegexOptions.None, 10_000)]
    private static partial Regex ReleaseCell();

    private sealed record Row(string Text, string Name, string Release);
}
