namespace Sampan.Io.Tests;

/// <summary>Purpose: a text file is read exactly, or refused with its name, the line and the cause.</summary>
public sealed class TextFileTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("EFBBBF", "")]
    [InlineData("61C3BC", "a\u00FC")]
    [InlineData("EFBBBF61C3BC", "a\u00FC")]
    [InlineData("EFBBBFEFBFBD", "\uFFFD")]
    [InlineData("FFFE6100FC00", "a\u00FC")]
    [InlineData("FEFF006100FC", "a\u00FC")]
    [InlineData("FFFE000061000000", "a")]
    public void Text_is_utf8_unless_a_byte_order_mark_names_another_encoding(string hex, string expected) =>
        Assert.Equal(expected, TextFile.Decode(Convert.FromHexString(hex), "a.txt"));

    [Theory]
    [InlineData("610AFC61", "line 2 is not valid UTF-8")]
    [InlineData("EFBBBF610AFC61", "line 2 is not valid UTF-8")]
    [InlineData("61C3", "line 1 is not valid UTF-8")]
    [InlineData("EFBB", "line 1 is not valid UTF-8")]
    [InlineData("FF", "line 1 is not valid UTF-8")]
    [InlineData("FFFE0A0000D86100", "line 2 is not valid UTF-16")]
    [InlineData("FFFE610061", "line 1 is not valid UTF-16")]
    [InlineData("FFFE0000FFFFFFFF", "line 1 is not valid UTF-32")]
    [InlineData("FC006100", "UTF-16 without a byte order mark")]
    [InlineData("006100FC", "UTF-16 without a byte order mark")]
    public void Invalid_text_is_refused(string hex, string problem)
    {
        var refusal = Assert.Throws<InvalidDataException>(() => TextFile.Decode(Convert.FromHexString(hex), "a.txt"));
        Assert.Matches($"^a.txt: .*{problem}.*UTF-8", refusal.Message);
    }
}
