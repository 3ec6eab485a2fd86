using System.Text;
using Sampan.Cli.KeyValues;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: <c>sampan kv import</c> reads a file exactly, or refuses it and names the line.</summary>
public sealed class ExportFileTests : IDisposable
{
    private const string Export =
        """
        # sampan kv export, format 2
        # rule prefix=a\x20b/ voters=5 learners=1 keep-together=2 voter-zone=x voter-zone=y leader-zone=x learner-zone=z
        price/1<tab>100
        price/2<tab>12500
        # revision 17
        # 2 keys
        """;

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("a\t1\nü\t2\n# 2 keys\n", true)]
    [InlineData("a\t1\r\n\r\nü\t2\r\n# 2 keys\r\n\r\n", true)]
    [InlineData("a\t1\rü\t2\r# 2 keys", true)]
    [InlineData("a\t1\nü\t2\n", false)]
    [InlineData("# sampan kv export, format 2 \na\t1\nü\t2\n# 2 keys\n", true)]
    public void Files_of_format_1_and_scans_are_read_in_each_marked_encoding(string text, bool isComplete)
    {
        Encoding[] encodings =
            [new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32];
        foreach (var encoding in encodings)
        {
            File.WriteAllText(_path, text, encoding);
            using var file = new ExportFile(_path);
            Assert.Equal([("a", "1"), ("ü", "2")], file.Read().Select(one => ($"{one.Key}", $"{one.Value}")));
            Assert.Equal((isComplete, 0UL), (file.IsComplete, file.Revision));
        }
    }

    [Fact]
    public void An_export_has_rules_and_a_revision_and_no_part_of_it_stores_a_key()
    {
        var text = Export.Replace("<tab>", "\t", StringComparison.Ordinal).ReplaceLineEndings("\n");
        File.WriteAllText(_path, text);
        using (var file = new ExportFile(_path))
        {
            file.Check(CancellationToken.None);
            Assert.Equal((2L, 17UL, true), (file.Keys, file.Revision, file.IsComplete));
            var rule = Assert.Single(file.Rules);
            Assert.Equal(text.Split('\n')[1], $"# rule {RuleLine.Of(rule)}");
            Assert.Equal(("a b/", 5, 2), (Encoding.UTF8.GetString(rule.Prefix), rule.Voters, rule.KeepTogether));
        }

        // Without its last letter, the file still has everything.
        for (var length = 1; length < text.Length - 1; length++)
        {
            Assert.NotEmpty(RefusalOf(text[..length]));
        }
    }

    [Theory]
    [InlineData("a\t1\nM\u00fcller\t1\n# 2 keys\n", "line 2 is not valid UTF-8")]
    [InlineData("a\0\t\01\0\n\0", "line 1 has NUL characters")]
    [InlineData("price/1\t100\nprice/2\t125", "line 2 has no line break")]
    [InlineData("a\t1\n# 2 keys\n", "line 2 is neither a key")]
    [InlineData("a\t\\x1\n", "line 1 is neither a key")]
    [InlineData("# sampan kv export, format 5\n", "line 1 names a format that this version of Sampan cannot read")]
    [InlineData("# rule prefix=a voters=2 learners=0 keep-together=0\n", "line 1 has an invalid rule: voters is 2")]
    [InlineData("# rule prefix=a voters=1 learners=0 keep-together=0 inherits=x\n", "line 1 has a damaged rule")]
    [InlineData("# rule prefix=a\n", "line 1 has a damaged rule")]
    [InlineData("# revision 18446744073709551615\n", "line 1 has an invalid revision")]
    public void A_wrong_line_is_named(string text, string expected) =>
        Assert.Contains(expected, RefusalOf(text), StringComparison.Ordinal);

    [Theory]
    [InlineData(4097, 0, "line 1 has a key of 4,097 bytes; the length must be 1 to 4,096.")]
    [InlineData(1, 1_048_577, "line 1 has a value of 1,048,577 bytes; the limit is 1,048,576.")]
    [InlineData(1, 5_000_000, "line 1 is too long: a key can have 4,096 bytes, and a value 1,048,576.")]
    public void Sizes_are_limited(int key, int value, string expected) =>
        Assert.Equal($"{_path}: {expected}", RefusalOf($"{new string('k', key)}\t{new string('v', value)}\n"));

    [Fact]
    public void The_longest_line_is_read()
    {
        File.WriteAllText(_path, $"{KeyLine.Of(new KeyValue(new byte[4096], new byte[1 << 20], 1))}\r\n");
        using var file = new ExportFile(_path);
        var (key, value, _) = Assert.Single(file.Read());
        Assert.Equal((4096, 1 << 20), (key.Length, value.Length));
    }

    [Theory]
    [InlineData("a\t1\nb\t2\t\nc\t3\t\n", "line 2 has a second tab")]
    [InlineData("\"a\"\t1\n", "line 1 has quotes")]
    public void The_tabs_and_quotes_of_a_spreadsheet_are_refused(string text, string expected) =>
        Assert.Contains(expected, RefusalOf(text), StringComparison.Ordinal);

    [Fact]
    public void A_key_in_quotes_is_read_from_a_scan_and_from_an_export()
    {
        var scanned = KeyLine.Of(new KeyValue("\"a\"", "\"1\t\"", Revision: 1));
        Assert.Equal("\\x22a\"\t\"1\\x09\"", scanned);
        foreach (var text in (string[])[$"{scanned}\n", $"{ExportFile.FirstLine}\n\"a\"\t\"1\\x09\"\n# 1 key\n"])
        {
            File.WriteAllText(_path, text);
            using var file = new ExportFile(_path);
            var (key, value, _) = Assert.Single(file.Read());
            Assert.Equal(("\"a\"", "\"1\t\""), ($"{key}", $"{value}"));
        }
    }

    private string RefusalOf(string text)
    {
        File.WriteAllText(_path, text, Encoding.Latin1);
        using var file = new ExportFile(_path);
        return Assert.Throws<IOException>(() => file.Check(CancellationToken.None)).Message;
    }
}
