using System.Globalization;
using Sampan.Base;
using Sampan.Regions.Machine.Moves;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

public sealed class ChunkTests
{
    private const int Large = 400_000;

    private readonly TestRegion _region = new(1, hasAllKeys: true);

    [Fact]
    public void Chunk_at_the_end_begins_with_the_last_keys_of_one_megabyte()
    {
        Add(Large, "a", "b", "c", "d", "e");
        Assert.Equal("d ..", Find(new ChunkSearch { IsAtEnd = true }));
        Assert.Equal("e ..", Find(new ChunkSearch { IsAtEnd = true, FirstKey = Bytes("e") }));
        Assert.Equal("d ..", Find(new ChunkSearch { IsAtEnd = true, FirstKey = Bytes("b") }));
        Assert.Equal("dd ..", Find(new ChunkSearch { IsAtEnd = true, FirstKey = Bytes("dd") }));
        Assert.Equal(".. c", Find(new ChunkSearch { MayEmptyRegion = true }));
    }

    [Theory]
    [InlineData("", "k{0:D15}", "..")]
    [InlineData("a", "tenant/with/a/long/name/{0:D4}/order", "..")]
    [InlineData("k1", "k1{0:X3}", "k1..k2")]
    public void Middle_of_a_range_has_about_half_of_its_size_before_it(string first, string format, string bounds)
    {
        var range = bounds.Split("..") is [{ Length: > 0 } start, var end] ? Range(start, end) : KeyRange.All;
        var keys = Enumerable.Range(0, 1000).Select(key => string.Format(CultureInfo.InvariantCulture, format, key))
            .Append(first).Select(TestRegion.Bytes).ToArray();
        var middle = RangeMiddle.Find(range, part => keys.Count(key => part.Contains(key.Span)) * 100_000L);
        Assert.NotNull(middle);
        Assert.InRange(keys.Count(key => key.Span.SequenceCompareTo(middle) < 0), 375, 626);
    }

    [Theory]
    [InlineData("bucket/5", 100, 100, 100, 100, 100, 100, 100, 100, 100, 100, 100)]
    [InlineData("bucket/2", 300, 250, 450)]
    public void Middle_of_a_range_prefers_the_boundary_of_a_prefix(string expected, params int[] sizes)
    {
        var keys = sizes.SelectMany((size, bucket) =>
            Enumerable.Range(0, size).Select(key => Bytes($"bucket/{bucket:x}/{key:D4}"))).ToArray();
        var middle = RangeMiddle.Find(KeyRange.All, part => keys.Count(key => part.Contains(key.Span)) * 100_000L);
        Assert.Equal(expected, Text(middle));
    }

    [Fact]
    public void Small_range_and_one_large_key_have_no_middle()
    {
        Assert.Null(RangeMiddle.Find(KeyRange.All, _ => 1 << 20));
        Assert.Null(RangeMiddle.Find(KeyRange.All, part => part.Contains("m"u8) ? 100 << 20 : 0));
    }

    /// <summary>Otherwise a split would move a single key, or all of them.</summary>
    [Fact]
    public void Small_region_is_divided_in_the_middle()
    {
        Add(10, "a", "b", "c", "d");
        Assert.Equal("c ..", Find(new ChunkSearch { IsAtEnd = true }));
        Assert.Equal("..", Find(new ChunkSearch { IsAtEnd = true, MayEmptyRegion = true }));
        Assert.Equal("..", Find(new ChunkSearch { MayEmptyRegion = true }));
        Assert.Null(Find(new ChunkSearch { IsAtEnd = true, FirstKey = default }, new TestRegion(2)));
    }

    [Fact]
    public void Keys_with_the_same_parts_stay_together()
    {
        Add(10, "a/1/x", "a/1/y", "a/1/z", "a/2/x");
        Assert.Equal("a/2/ ..", Find(new ChunkSearch { IsAtEnd = true, KeepTogether = 2 }));
        Assert.Equal("a/1/z ..", Find(new ChunkSearch { IsAtEnd = true }));
        Assert.Equal("a/ ..", Find(new ChunkSearch { IsAtEnd = true, KeepTogether = 1 }));

        Add(Large, "b/1", "b/2", "b/3");
        Assert.Equal("b/2 ..", Find(new ChunkSearch { IsAtEnd = true, KeepTogether = 1 }));
        Assert.Equal(".. b/", Find(new ChunkSearch { KeepTogether = 1 }));
    }

    [Fact]
    public void Region_whose_keys_all_stay_together_is_not_split()
    {
        Add(Large, "b/1", "b/2", "b/3");
        Assert.Null(Find(new ChunkSearch { IsAtEnd = true, KeepTogether = 1 }));
        Assert.Equal("b/2 ..", Find(new ChunkSearch { IsAtEnd = true, KeepTogether = 1, MayEmptyRegion = true }));
    }

    /// <summary>A store refuses a larger entry, so the region could never be split.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Entry_of_a_chunk_with_many_short_keys_is_not_larger_than_the_limit(bool isAtEnd)
    {
        Add(0, [.. Enumerable.Range(1000, 1000).Select(key => $"{key}")]);
        var found = _region.Read(RegionFormat.FindChunk(new ChunkSearch { IsAtEnd = isAtEnd, BytesMax = 2000 }));
        var chunk = Assert.NotNull(found.Chunk);

        // Each takes 20 bytes: the key, its revision, and two lengths.
        Assert.Equal(isAtEnd ? "1900" : "1100", Text(isAtEnd ? chunk.Start : chunk.End));
    }

    private void Add(int valueLength, params string[] keys) =>
        Array.ForEach(keys, key => _region.Put(key, new string('x', valueLength)));

    private string? Find(ChunkSearch search, TestRegion? region = null) =>
        (region ?? _region).Read(RegionFormat.FindChunk(search)).Chunk is { } chunk
            ? $"{Text(chunk.Start)} .. {(chunk.IsUnbounded ? string.Empty : Text(chunk.End))}".Trim()
            : null;
}
