using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.Model;
using Sampan.Regions.Backups;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.Writes;
using Sampan.Routing;
using Sampan.Testing;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: backups of so many regions that one command for each takes longer than writes may wait.</summary>
public sealed class LargeBackupTests
{
    private const int Count = FrozenRegions.RequestsMax + 50;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private readonly TestRegions _regions = new();
    private readonly ManualTime _time = new();

    public LargeBackupTests()
    {
        for (var region = 1; region < Count; region++)
        {
            _regions.Move(region - 1, region, KeyOf(region), end: null);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Count / 2)]
    [InlineData(Count - 1)]
    public async Task The_second_attempt_holds_a_busy_region_only_briefly(int busy)
    {
        Bytes key = KeyOf(busy);
        var client = new RegionClient(_regions.Open(TestRegions.Id(busy)), _timeout, _time);
        var (writes, known) = (new List<Task<RegionResult>>(), new HashSet<GroupId>());
        _regions.Refuse = command =>
        {
            if (RegionFormat.SplitCommand(command).Kind == RegionCommandKind.Backup)
            {
                _regions.TimeTicks += RegionBackups.HoldTicks / 100;
                writes.Add(client.WriteAsync([WriteOperation.Put(key.Memory, default)], default).AsTask());
            }

            return null;
        };

        var first = new FrozenRegions(_regions, id: 1, _timeout, _time) { Busy = known };
        Assert.False(await first.TryFreezeAsync(() => Task.CompletedTask, default));
        await first.NotifyAsync(BackupStep.Release);

        writes.Clear();
        var second = new FrozenRegions(_regions, id: 2, _timeout, _time) { Busy = known };
        Assert.True(await second.TryFreezeAsync(() => Task.CompletedTask, default));
        Assert.Equal(Count, second.List().Length);
        Assert.Single(await Task.WhenAll(writes), result => result.Status == RegionStatus.NotHere);
    }

    [Fact]
    public async Task An_attempt_waits_for_an_open_move_however_long_the_first_holds_took()
    {
        _regions.Prepare(Count - 1, Count, KeyRange.From("z"u8.ToArray()));
        _regions.Refuse = _ =>
        {
            _time.Advance(TimeSpan.FromTicks(RegionBackups.HoldTicks / 100));
            return null;
        };
        var regions = new FrozenRegions(_regions, id: 1, _timeout, _time);
        var freezing = regions.TryFreezeAsync(() => Task.CompletedTask, default);

        _regions.Refuse = _ => null;
        _regions.Finish(Count - 1);
        _time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.True(await freezing);
        Assert.Equal(Count + 1, regions.List().Length);
    }

    [Fact]
    public void Only_a_limited_number_of_commands_is_ahead_of_a_write()
    {
        var commands = 0;
        _regions.AnswerDelay = new TaskCompletionSource().Task;
        _regions.Refuse = _ =>
        {
            commands++;
            return null;
        };

        var freezing = new FrozenRegions(_regions, id: 1, _timeout, _time)
            .TryFreezeAsync(() => Task.CompletedTask, default);

        Assert.Equal((false, FrozenRegions.RequestsMax), (freezing.IsCompleted, commands));
    }

    private static string KeyOf(int region) => $"{region:D3}";
}
