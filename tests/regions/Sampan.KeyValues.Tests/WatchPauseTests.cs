using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a busy watch without values needs no more calls for many regions than for one.</summary>
public sealed class WatchPauseTests
{
    [Theory]
    [InlineData(10, 75)]
    [InlineData(100, 25)]
    public async Task The_pause_grows_with_the_number_of_equally_busy_regions(int changesOfLast, int pauseMs)
    {
        var three = new ThreeRegions();
        three.Regions.CountChanges = start => start == "p" ? changesOfLast : 10;
        using var watch = three.Store.OpenWatch(KeyRange.All, CancellationToken.None);
        await watch.NextRangesAsync();
        var busy = watch.NextRangesAsync();
        three.Step(milliseconds: 25);
        Assert.Equal(20 + changesOfLast, (await busy).Count);

        var next = watch.NextRangesAsync();
        three.Step(pauseMs - 1);
        Assert.False(next.IsCompleted);
        three.Step(milliseconds: 1);
        Assert.True(next.IsCompleted);
    }
}
