using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Tests;

public sealed class HoldTests
{
    private readonly TestRegion _region = new(1, hasAllKeys: true);

    public HoldTests()
    {
        _region.Put("a", "old");
        Send(BackupStep.Hold);
    }

    [Fact]
    public void Writes_and_moves_wait_and_the_view_stays()
    {
        Assert.Equal(RegionStatus.NotHere, _region.Put("a", "new").Status);
        Assert.Equal(RegionStatus.Unchanged, _region.Prepare(new TestRegion(2), "m", end: null).Status);
        Assert.Equal("old", _region.Get("a"));
        Assert.True(Send(BackupStep.Resume));

        // Late copies change nothing.
        _region.Put("a", "new");
        Send(BackupStep.Hold);
        Assert.Equal(RegionStatus.Done, _region.Put("b", "new").Status);
        Assert.True(Send(BackupStep.Resume));
        Assert.Equal("old", ReadView());
        Send(BackupStep.Release);
        Assert.Null(ReadView());
    }

    [Fact]
    public void No_backup_extends_the_wait_and_a_late_one_is_refused()
    {
        _region.TimeTicks = RegionBackups.HoldTicks;
        Assert.True(Send(BackupStep.Hold));
        Assert.False(Send(BackupStep.Hold, backup: 8));

        Assert.Equal(RegionStatus.Done, _region.Put("a", "new").Status);
        Assert.False(Send(BackupStep.Resume));
    }

    [Fact]
    public void A_view_is_freed_when_its_renewals_stop()
    {
        _region.TimeTicks = RegionBackups.ViewTicks - 1;
        Send(BackupStep.Renew);
        _region.TimeTicks *= 2;
        _region.Put("a", "new");
        Assert.Equal("old", ReadView());

        _region.TimeTicks++;
        _region.Put("a", "new");
        Assert.Null(ReadView());
    }

    private bool Send(BackupStep step, ulong backup = 7) =>
        _region.ApplyMove(RegionBackups.Encode(step, backup)).Status == RegionStatus.Done;

    private string? ReadView()
    {
        var context = new ReadContext();
        _region.Machine.Read(context, RegionBackups.EncodeScan(7, KeyRange.All));
        using var page = Assert.IsType<BackupPage>(context.View);
        return RegionResult.TryDecode(page.ReadAnswer())?.Found is [var found] ? TestRegion.Text(found.Value) : null;
    }
}
