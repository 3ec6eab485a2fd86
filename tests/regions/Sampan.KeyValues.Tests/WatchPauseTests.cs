using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a busy watch without values needs no more calls for many regions than for one.</summary>
public sealed class WatchPauseTests
{
    [Theory]
    [InlineData(10, 75, 30)]
    [InlineData(250, 25, 250)]
    public async Task The_pause_grows_with_the_regions_unless_one_has_many_changes(
        int changesOfLast, int pauseMs, int reported)
    {
        var three = new ThreeRegions();
        three.Regions.CountChanges = start => start == "p" ? changesOfLast : 10;
        using var watch = three.Store.OpenWatch(KeyRange.All, CancellationToken.None);
        await watch.NextRangesAsync();
        Assert.Equal(20 + changesOfLast, (await watch.NextRangesAsync()).Count);

        var next = watch.NextRangesAsync();
        three.Step(pauseMs - 1);
        Assert.False(next.IsCompleted);
        three.Step(milliseconds: 1);
        Assert.True(next.IsCompleted);
        Assert.InRange((await next).Count, changesOfLast, reported);
    }
}
