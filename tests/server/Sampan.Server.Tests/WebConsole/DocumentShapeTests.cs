using System.Text.Json.Nodes;
using Sampan.Base;
using Sampan.Documents;
using Sampan.Operations.Documents;

namespace Sampan.Server.Tests.WebConsole;

/// <summary>Purpose: an export looks like the imported file, and always has exactly the document's values.</summary>
public sealed class DocumentShapeTests
{
    private static readonly string[] _names = ["a", "B", "0", "1", "a:B", "b:0", "a:B:1", ""];
    private static readonly string[] _values = ["text", "", "7", "1.50", "007", " 7", "True", "true", "null", "1e400"];

    [Fact]
    public void An_export_has_the_order_the_sections_and_the_types_of_the_import()
    {
        const string File = """
            {"Zone":"7","Payments":{"Retries":3,"Fee":1.50,"IsOn":true,"Hosts":["a",{"Port":80}],"None":[]},"A:B":"c"}
            """;
        var (values, shape) = DocumentText.Parse($"// A comment\n{File}", "file");

        Assert.Equal(File, Compact(DocumentShape.Write(values, shape)));
    }

    [Theory]
    [InlineData("""{"A":null,"B":{},"C":[],"D":["a",null,"c"],"E":[{},[]]}""")]
    [InlineData("{}")]
    public void Nulls_and_empty_sections_stay(string file)
    {
        var (values, shape) = DocumentText.Parse(file, "file");

        Assert.Equal(file, Compact(DocumentShape.Write(values, shape)));
    }

    [Theory]
    [InlineData("""{"A":"\ud800"}""")]
    [InlineData("""{"\udc00":1}""")]
    public void Half_of_a_surrogate_pair_is_refused(string file) => Assert.StartsWith(
        "file, line 2: ",
        Assert.Throws<PublishException>(() => DocumentText.Parse($"\n{file}", "file")).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("1")]
    [InlineData("{}")]
    [InlineData("[[]]")]
    public void A_text_that_expands_beyond_a_release_is_refused_before_it_is_expanded(string item)
    {
        var file = $"{{\"{new string('n', 30_000)}\":[{string.Join(',', Enumerable.Repeat(item, 5_000))}]}}";
        var allocated = GC.GetAllocatedBytesForCurrentThread();

        var error = Assert.Throws<PublishException>(() => DocumentText.Parse(file, "file"));

        Assert.Contains("too large", error.Message, StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, DocumentPublisher.SizeBytesMax);
    }

    [Fact]
    public void Later_changes_fit_into_the_shape()
    {
        var (values, shape) = DocumentText.Parse("""{"P":{"N":3,"Old":1,"List":["a","b"]},"Gap":[1,2]}""", "file");
        values["p:n"] = "many";
        values["P:List:2"] = "c";
        values["Q:New"] = "4";
        values.Remove("P:Old");
        values.Remove("Gap:0");

        Assert.Equal(
            """{"P":{"N":"many","List":["a","b","c"]},"Gap":{"1":2},"Q":{"New":"4"}}""",
            Compact(DocumentShape.Write(values, shape)));
    }

    [Fact]
    public void Any_values_in_any_shape_are_read_back_unchanged()
    {
        var random = new Prng(98);
        for (var i = 0; i < 3_000; i++)
        {
            var values = new SortedDictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
            for (var count = random.NextBelow(6); count > 0; count--)
            {
                var name = string.Join(':', Enumerable.Range(0, 1 + random.NextBelow(2)).Select(_ => Pick(_names)));
                values[name] = random.NextBelow(8) == 0 ? null : Pick(_values);
            }

            var shape = i % 100 == 0 ? Pick(_values) : $"{{\"{Pick(_names)}\":{ShapeOf(3)},\"a\":{ShapeOf(2)}}}";
            var text = DocumentShape.Write(values, shape);
            Assert.True(ValueChange.Between(values, DocumentText.Parse(text, text).Values) is [], $"{shape}\n{text}");
        }

        string Pick(string[] all) => all[random.NextBelow(all.Length)];

        string ShapeOf(int depth) => random.NextBelow(depth > 0 ? 4 : 2) switch
        {
            2 => $"[{string.Join(',', Enumerable.Range(0, random.NextBelow(3)).Select(_ => ShapeOf(depth - 1)))}]",
            3 => $"{{\"{Pick(_names)}\":{ShapeOf(depth - 1)},\"{Pick(_names)}\":{ShapeOf(depth - 1)}}}",
            var leaf => $"{leaf}",
        };
    }

    private static string? Compact(string json) => JsonNode.Parse(json)?.ToJsonString();
}
