using System.Text;
using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement.Rules;
using Sampan.Regions;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Sessions;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a user learns no bound of a region outside of its permissions, and still finds its keys.</summary>
public sealed class VisibleKeysTests
{
    [Theory]
    [InlineData("a", "r", "b", "n")]
    [InlineData("bb", "mm", "bb", "mm")]
    [InlineData("c-secret", "m-", "m", "m-")]
    [InlineData("c", "m", null, null)]
    [InlineData("sampan-secret", "t", "sampan-sequence/b", "sampan-sequence/n")]
    public void Range_is_cut_to_the_span_of_the_permissions(string start, string end, string? first, string? last)
    {
        var visible = new VisibleKeys([Between("m", "n"), Between("b", "c")]);

        var cut = visible.Cut(Between(start, end));

        Assert.Equal((first, last), (TextOf(cut?.Start), TextOf(cut?.End)));

        static string? TextOf(ReadOnlyMemory<byte>? key) => key is { } bytes ? $"{new Bytes(bytes)}" : null;
    }

    [Fact]
    public async Task Client_follows_moves_without_seeing_other_keys()
    {
        var three = new ThreeRegions();
        var regions = new LimitedRegions(three.Regions) { Permitted = [Between("j/", "j0")] };
        var store = new KeyValueStore(regions, TimeSpan.FromSeconds(5), three.Time);
        Func<Task>[] calls =
        [
            () => store.PutAsync("j/1", "1").AsTask(),
            () => store.WriteAsync(Put("j/1", "1"), Put("j/9", "1")).AsTask(),
            () => store.WriteAsync(Add("j/1", 1).IfPresent()).AsTask(),
            () => store.GetAsync("j/1").AsTask(),
            () => store.GetAsync(["j/1", "j/9"]),
            () => store.ScanBackAsync("j/").ToListAsync().AsTask(),
            () => store.CountAsync("j/", ReadConsistency.Snapshot).AsTask(),
            () => store.NextAsync("j/2").AsTask(),
        ];

        // The keys from i-secret to j/5 change their region before each call, which meets the open move.
        three.Regions.Move(1, 0, "h", "i-secret");
        var (source, target) = (1, 0);
        await store.GetAsync("j/1");
        foreach (var call in calls)
        {
            three.Regions.Prepare(source, target, Between("i-secret", "j/5"));
            var calling = call();
            three.Step(10);
            three.Regions.Finish(source);
            three.Step(200);
            Assert.True(calling.IsCompletedSuccessfully, $"{calling.Exception}");
            (source, target) = (target, source);
        }

        Assert.Equal(3, await store.CountAsync("j/"));
        Assert.Contains("j/5", regions.Answers.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", regions.Answers.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a/")]
    [InlineData("x/")]
    public async Task Client_learns_the_routes_of_a_new_permission(string prefix)
    {
        var three = new ThreeRegions();
        var regions = new LimitedRegions(three.Regions) { Permitted = [Between("b/", "b0")] };
        var store = new KeyValueStore(regions, TimeSpan.FromSeconds(5), three.Time);
        await store.PutAsync("b/1", "1");

        regions.Permitted = [.. regions.Permitted, KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))];
        var writing = store.PutAsync($"{prefix}1", "1").AsTask();
        three.Step(200);
        Assert.True(writing.IsCompletedSuccessfully);
        var listings = three.Regions.Listings;

        await store.PutAsync($"{prefix}2", "1");
        Assert.Equal(listings, three.Regions.Listings);
    }

    private static KeyRange Between(Bytes start, Bytes end) => KeyRange.Between(start.Memory, end.Memory);

    // The regions as a member shows them to one user.
    private sealed class LimitedRegions(TestRegions regions) : IRegionDirectory
    {
        public required KeyRange[] Permitted { get; set; }

        public StringBuilder Answers { get; } = new();

        public IGroupChannel Open(GroupId region) => new Channel(this, region, regions.Open(region));

        public async Task<IReadOnlyCollection<RegionRoute>> ReadRoutesAsync(
            bool wantsAll, ReadConsistency consistency, CancellationToken cancellation) =>
        [
            .. (await regions.ReadRoutesAsync(wantsAll, consistency, cancellation))
                .Select(route => route with { Range = new VisibleKeys(Permitted).Cut(route.Range) })
                .Where(route => route.Range is not null),
        ];

        public void Post(ICompletion work) => regions.Post(work);

        public Task SetRuleAsync(PlacementRule rule, CancellationToken cancellation) =>
            regions.SetRuleAsync(rule, cancellation);

        public ReadOnlyMemory<byte> Cut(GroupId region, ReadOnlyMemory<byte> request, ReadOnlyMemory<byte> answer)
        {
            var cut = new VisibleKeys(Permitted).Cut(region, request, answer);
            Answers.Append(Encoding.Latin1.GetString(cut.Span));
            return cut;
        }
    }

    private sealed class Channel(LimitedRegions all, GroupId id, IGroupChannel region) : IGroupChannel
    {
        public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
            ReadOnlyMemory<byte> command, ulong? term, CancellationToken cancellation) =>
            all.Cut(id, command, await region.ProposeAsync(command, term, cancellation));

        public async ValueTask<ReadResult> ReadAsync(
            ReadOnlyMemory<byte> query, ReadConsistency consistency, CancellationToken cancellation)
        {
            var read = await region.ReadAsync(query, consistency, cancellation);
            return read with { Answer = all.Cut(id, query, read.Answer) };
        }
    }
}
