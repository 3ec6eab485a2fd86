using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: a replica that catches up does not report a load that would split its region.</summary>
public sealed class RegionLoadTests
{
    [Theory]
    [InlineData(1, 100)]
    [InlineData(1000, 1)]
    public void Commands_count_for_the_time_in_which_they_were_proposed(int millisecondsApart, long expected)
    {
        var load = new RegionLoad();
        var put = RegionFormat.Write([WriteOperation.Put("key"u8.ToArray(), default)]);
        foreach (var hour in (int[])[1, 2])
        {
            load.AddWrites([.. Enumerable.Range(1, 1000).Select(index => new Command(
                new LogId(1, (ulong)index),
                (TimeSpan.FromHours(hour) + TimeSpan.FromMilliseconds(index * millisecondsApart)).Ticks,
                put))]);
            Assert.Equal(expected, load.Take().PerSecond(seconds: 10));
        }
    }
}
