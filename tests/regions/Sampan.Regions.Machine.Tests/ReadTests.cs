using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

public sealed class ReadTests
{
    private readonly TestRegion _region = new(1, hasAllKeys: true);

    [Fact]
    public void Scan_continues_where_a_page_ends()
    {
        foreach (var key in new[] { "a", "b", "c", "d" })
        {
            _region.Put(key, key);
        }

        var first = _region.Read(RegionFormat.Scan(Bytes("a").Span, Bytes("d").Span, 2));
        Assert.Equal(["a", "b"], first.Found.Select(found => Text(found.Value)));
        var second = _region.Read(RegionFormat.Scan(first.Next!.Value.Span, Bytes("d").Span, 2));
        Assert.Equal(["c"], second.Found.Select(found => Text(found.Key)));
        Assert.Null(second.Next);
    }

    [Fact]
    public void Page_ends_with_the_key_that_reaches_its_size()
    {
        foreach (var key in new[] { "a", "b", "c" })
        {
            _region.Put(key, new string('x', 600_000));
        }

        var page = _region.Read(RegionFormat.Scan(default, default, 1000));
        Assert.Equal((2, "c"), (page.Found.Count, Text(page.Next!.Value)));
    }

    [Fact]
    public void View_does_not_see_later_writes()
    {
        _region.Put("a", "1");
        using var view = _region.View(RegionFormat.Get(Bytes("a").Span));
        _region.Put("a", "2");
        Assert.Equal("1", Text(Decode(view.Answer()).Found[0].Value));
    }

    [Fact]
    public void Damaged_queries_have_an_answer()
    {
        foreach (var query in new[] { RegionFormat.Get(Bytes("a").Span), RegionFormat.Scan(default, default, 9) })
        {
            for (var length = 0; length < query.Length; length++)
            {
                Assert.Equal(RegionStatus.Invalid, _region.Read(query[..length]).Status);
            }
        }

        Assert.Equal(RegionStatus.Invalid, _region.Read(RequestFormat.EncodeQuery([2, 1], [])).Status);
        Assert.Equal(RegionStatus.Invalid, _region.Read(RegionFormat.Scan(Bytes("b").Span, Bytes("a").Span, 9)).Status);
        Assert.Equal(RegionStatus.Done, _region.Read(RegionFormat.Describe()).Status);
    }
}
