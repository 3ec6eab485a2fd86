namespace Sampan.Tidy.Tests.Core;

public sealed class ExceptionsTests
{
    private static readonly Finding _long = new("line-length", "src/A.cs", 7, string.Empty, "130 columns");

    [Fact]
    public void Finding_without_an_exception_is_reported() =>
        Assert.Equal(["line-length | src/A.cs | line 7: 130 columns"], Judge());

    [Fact]
    public void Finding_with_an_exception_is_excused() => Assert.Empty(Judge("line-length | src/A.cs | a table"));

    [Fact]
    public void Exception_without_a_finding_is_reported() =>
        Assert.StartsWith(
            "line-length | src/B.cs:",
            Assert.Single(Judge("line-length | src/A.cs | a table", "line-length | src/B.cs | gone")),
            StringComparison.Ordinal);

    [Theory]
    [InlineData("line-length | src/A.cs")]
    [InlineData("line-length | src/A.cs | ")]
    public void Exception_without_a_reason_is_refused(string line) =>
        Assert.Throws<FormatException>(() => new Exceptions([line]));

    private static IReadOnlyList<string> Judge(params string[] lines) =>
        new Exceptions(["# comment", "", .. lines]).Judge("line-length", [_long]);
}
