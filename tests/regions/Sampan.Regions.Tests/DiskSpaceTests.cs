using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Storage;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: a nearly full disk keeps space for deletions, and for the logs of all groups.</summary>
public sealed class DiskSpaceTests
{
    [Fact]
    public void Nearly_full_disk_accepts_only_deletions()
    {
        var free = 0.049;
        using var store = new RegionStore(new KeyValueOptions()) { Space = new DiskSpace(_ => free) };
        var range = new RegionRange(store);
        var key = "a"u8.ToArray();
        var put = RegionFormat.Write(WriteOperation.Put(key, key)).ToArray();
        Assert.Null(range.ObjectionTo(put, isCommand: true));

        store.Space.Check("data");
        var refusal = range.ObjectionTo(put, isCommand: true);
        Assert.Equal((RaftErrorCode.NoSpace, RequestOutcome.NotApplied), (refusal?.Code, refusal?.Outcome));
        Assert.Null(range.ObjectionTo(RegionFormat.Write(WriteOperation.Delete(key)).Span, isCommand: true));
        Assert.Null(range.ObjectionTo(RegionFormat.Get(key), isCommand: false));

        free = 0.05;
        store.Space.Check("data");
        Assert.Null(range.ObjectionTo(put, isCommand: true));
    }

    [Fact]
    public void Warning_begins_before_the_refusals_and_does_not_come_and_go()
    {
        var free = 1.0;
        var space = new DiskSpace(_ => free);
        (double Free, bool IsChange, bool Warns, bool Refuses)[] steps =
        [
            (0.10, false, false, false), (0.099, true, true, false), (0.11, false, true, false),
            (0.049, true, true, true), (0.05, true, true, false), (0.12, true, false, false),
        ];
        foreach (var step in steps)
        {
            free = step.Free;
            Assert.Equal(step, (free, space.Check("data"), space.Warning is not null, space.Refusal is not null));
        }
    }
}
