using Sampan.Base;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.Model;
using Sampan.Regions.Backups;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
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
    private readonly Dictionary<GroupId, int> _failures = [];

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
        var writes = WriteDuringBackups(busy);
        Assert.Null(await TryFreezeAsync(id: 1));

        writes.Clear();
        Assert.Equal(Count, await TryFreezeAsync(id: 2));
        Assert.Single(await Task.WhenAll(writes), result => result.Status == RegionStatus.NotHere);
    }

    [Fact]
    public async Task A_busy_region_is_found_after_another_backup_has_held_all_regions()
    {
        var other = new FrozenRegions(_regions, id: 9, _timeout, _time);
        Assert.True(await other.TryFreezeAsync(async () => Assert.Null(await TryFreezeAsync(id: 1)), default));
        await other.NotifyAsync(BackupStep.Release);

        WriteDuringBackups(Count / 2);
        Assert.Null(await TryFreezeAsync(id: 2));
        Assert.Equal(Count, await TryFreezeAsync(id: 3));
    }

    [Fact]
    public async Task An_attempt_fails_if_keys_leave_a_region_whose_hold_has_expired()
    {
        // The backup does not hold the new region, so clients could change these keys after their view was frozen.
        var commands = 0;
        _regions.Refuse = _ =>
        {
            _regions.TimeTicks += RegionBackups.HoldTicks / 100;
            if (++commands == Count / 2)
            {
                _regions.Move(1, Count, $"{KeyOf(1)}5", KeyOf(2));
            }

            return null;
        };

        Assert.Null(await TryFreezeAsync(id: 1));
        Assert.Equal(Count + 1, await TryFreezeAsync(id: 2));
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

    // One attempt of the backup. Returns the number of frozen regions; null if it has failed.
    private async Task<int?> TryFreezeAsync(ulong id)
    {
        var regions = new FrozenRegions(_regions, id, _timeout, _time) { Failures = _failures };
        if (await regions.TryFreezeAsync(() => Task.CompletedTask, default))
        {
            return regions.List().Length;
        }

        await regions.NotifyAsync(BackupStep.Release);
        return null;
    }

    // Each command of a backup takes a hundredth of a hold, and a client writes before it.
    private List<Task<RegionResult>> WriteDuringBackups(int region)
    {
        Bytes key = KeyOf(region);
        var client = new RegionClient(_regions.Open(TestRegions.Id(region)), _timeout, _time);
        var writes = new List<Task<RegionResult>>();
        _regions.Refuse = command =>
        {
            if (RegionFormat.SplitCommand(command).Kind == RegionCommandKind.Backup)
            {
                _regions.TimeTicks += RegionBackups.HoldTicks / 100;
                writes.Add(client.WriteAsync([WriteOperation.Put(key.Memory, default)], default).AsTask());
            }

            return null;
        };
        return writes;
    }
}
