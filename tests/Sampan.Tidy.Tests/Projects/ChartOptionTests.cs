using System.Text.RegularExpressions;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

/// <summary>Purpose: the chart checks values before members do, so it must accept what they accept.</summary>
public sealed partial class ChartOptionTests
{
    [Fact]
    public void The_chart_accepts_each_option_of_a_grant()
    {
        var pattern = Checkout.Read("deploy/chart/templates/checks.yaml").Split("$option := `")[1].Split('`')[0];
        var options = Option().Matches(Checkout.Read("src/server/Sampan.Server/Users/UserFiles.cs"));

        Assert.NotEmpty(options);
        Assert.All(options, option => Assert.Matches(pattern, $"{option.Groups["name"].Value}=a"));
    }

    [GeneratedRegex("\"(?<name>--[a-z-]+)\"", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Option();
}
