using Sampan.Base;
using Sampan.Engine;
using Sampan.KeyValues.Tests.Fixture;
using Sampan.Regions.Backups;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
using Sampan.Regions.Recovery;
using Sampan.Routing;
using Sampan.Testing;
using Sampan.Testing.Files;
using Sampan.Testing.Regions;
using Sampan.TestSupport;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: a learner can return all keys to one point in time, whatever has happened since.</summary>
public sealed class RecoveryPointTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    private readonly SimulatedRegionStorage _disk = new();
    private readonly ManualTime _time = new();
    private readonly UndoStorage _storage;
    private readonly TestRegions _regions;
    private readonly KeyValueStore _store;
    private ulong _backups;

    public RecoveryPointTests()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        _storage = new UndoStorage(_disk) { IsOn = true };
        _regions = new TestRegions(_storage) { TimeTicks = _time.GetUtcNow().UtcTicks };
        _regions.Move(0, 1, "h", end: null);
        _regions.Move(1, 2, "p", end: null);
        _store = new KeyValueStore(_regions, _timeout, _time);
    }

    [Theory]
    [InlineData("writes")]
    [InlineData("split")]
    [InlineData("merge")]
    [InlineData("snapshot")]
    public async Task Keys_return_to_the_point_and_no_crash_loses_it(string change)
    {
        await _store.WriteAsync(Put("a", "1"), Put("i", "2"), Put("r", "4").ExpireAfter(_timeout));
        await _store.PutAsync("q", string.Join(',', Enumerable.Range(0, 700)));
        await _store.WriteAsync([.. Enumerable.Range(0, 1010).Select(i => Put($"j{i}", $"{i}"))]);
        var expected = await ListAsync();
        await FreezeAsync();
        _disk.Flush();

        await _store.WriteAsync(Add("a", 10), Delete("i"), Put("k", "new"), Put("j999", "x"), Put("r", "lasting"));
        Send(region: 1, BackupStep.Hold, BackupStep.Resume);
        await _store.WriteAsync(Add("a", 10), Put("i", "again"), Delete("q"), Put("z", "new"), Put("j999", "y"));
        await ChangeAsync(change);

        var atPoint = ListPoint(_storage);
        Assert.All(Enumerable.Range(1, 12), seed =>
            Assert.Equal(atPoint, ListPoint(Reopen(_disk.Crash(new Prng((ulong)seed))))));
        await RewindAsync();
        await RewindAsync();
        Assert.Equal(expected, await ListAsync());
    }

    [Theory]
    [InlineData("Decide", "y=old")]
    [InlineData("Resolve", "a=1 x=1")]
    public async Task A_write_that_is_unfinished_at_the_point_is_whole_or_absent(string step, string expected)
    {
        await _store.PutAsync("y", "old");
        var never = new TaskCompletionSource();
        _regions.DelayStep = one => one.Kind == Enum.Parse<TransactionStepKind>(step) ? never.Task : Task.CompletedTask;
        _ = _store.WriteAsync(Put("a", "1"), Delete("y"), Put("x", "1")).AsTask();
        _regions.DelayStep = _ => Task.CompletedTask;
        await FreezeAsync();

        await RewindAsync();

        Assert.Equal(expected, await ListAsync());
    }

    [Fact]
    public async Task Marks_are_no_point_after_a_write_or_a_move_between_them()
    {
        Array.ForEach([0, 1, 2], region => Send(region, BackupStep.Hold));
        Send(region: 2, BackupStep.Resume);
        _regions.Move(2, 1, "p", "q");
        Array.ForEach([0, 1], region => Send(region, BackupStep.Resume));
        Assert.Null(_storage.FindLatest());

        _backups++;
        Array.ForEach([0, 1, 2], region => Send(region, BackupStep.Hold));
        _regions.TimeTicks += RegionBackups.HoldTicks;
        await _store.PutAsync("a", "1");
        Array.ForEach([0, 1, 2], region => Send(region, BackupStep.Resume));
        Assert.Null(_storage.FindLatest());
    }

    [Fact]
    public async Task A_new_point_frees_all_old_values_also_of_deleted_regions()
    {
        await _store.WriteAsync(Put("a", "1"), Put("i", "1"), Put("q", "1"));
        await FreezeAsync();
        await _store.PutAsync("a", "2");
        Assert.False(_storage.FindLatest()!.Includes(TestRegions.Id(0), _regions.ReportOf(0)));
        await ChangeAsync("merge");
        await FreezeAsync();

        _storage.Trim(_storage.FindLatest()!);

        Assert.True(_storage.FindLatest()!.Includes(TestRegions.Id(0), _regions.ReportOf(0)));
        Assert.Equal("a=2 i=1 q=1", ListPoint(Reopen(_disk)));
        Assert.Equal("0 0 1 1", string.Join(' ', ListRecords().Select(record => record.Key[sizeof(ulong)])));
    }

    [Fact]
    public async Task A_write_without_old_values_ends_the_point()
    {
        await FreezeAsync();
        await new KeyValueStore(new TestRegions(_disk), _timeout, _time).PutAsync("a", "1");

        Assert.Null(Reopen(_disk).FindLatest());
    }

    [Fact]
    public void Stored_records_of_format_1_are_a_point()
    {
        var batch = new StorageBatch();
        var path = Path.Combine(RepositoryRoot.Path, "tests/compatibility/recovery-point-1.txt");
        var lines = File.ReadAllLines(path).Where(line => !line.StartsWith('#')).ToArray();
        foreach (var fields in lines[1..].Select(line => line.Split(' ')))
        {
            batch.Put(Convert.FromHexString(fields[0]), Convert.FromHexString(fields[1]));
        }

        var (disk, files) = (new SimulatedRegionStorage(), new SimulatedFileSystem(new Prng(1)));
        disk.Write(batch);
        files.CreateDirectory(Path.GetFullPath("/regions"));
        using (var file = files.Open(Path.GetFullPath("/regions/recovery-point"), Io.FileOpenMode.CreateNew))
        {
            file.Write(0, Convert.FromHexString(lines[0]));
        }

        var storage = Reopen(disk);
        Assert.Equal("a=1 q=2", ListPoint(storage));
        Assert.Equal(new(storage.FindLatest()?.Time, HasSteps: true), PointFile.Read(files, Path.GetFullPath("/")));
    }

    private static UndoStorage Reopen(IRegionStorage disk)
    {
        var storage = new UndoStorage(disk) { IsOn = true };
        storage.Load();
        return storage;
    }

    private static string ListPoint(UndoStorage storage)
    {
        var keys = new List<string>();
        foreach (var mark in storage.FindLatest()!.Marks)
        {
            for (KeyRange? rest = mark.Keys; rest is { } range;)
            {
                var page = storage.ReadPage(mark.Region, mark, range);
                keys.AddRange(page.Found.Select(found => $"{new Bytes(found.Key)}={new Bytes(found.Value)}"));
                rest = page.Next is { } next ? range.Within(KeyRange.From(next)) : null;
            }
        }

        return string.Join(' ', keys);
    }

    private List<(byte[] Key, byte[] Value)> ListRecords()
    {
        var records = new List<(byte[], byte[])>();
        using var view = _disk.Freeze();
        using var cursor = view.Scan(RegionMark.Records);
        while (cursor.Next())
        {
            records.Add((cursor.Key.ToArray(), cursor.Value.ToArray()));
        }

        return records;
    }

    private async Task ChangeAsync(string change)
    {
        if (change is "split")
        {
            _regions.Move(1, 3, "j5", "p");
            await _store.WriteAsync(Put("j7", "moved"), Put("l", "new"), Delete("j8"));
        }
        else if (change is "merge")
        {
            _regions.Move(1, 0, "h", "p");
            _regions.Delete(1);
        }
        else if (change is "snapshot")
        {
            var leader = new TestRegions();
            leader.Move(0, 1, "h", end: null);
            leader.Move(1, 2, "p", end: null);
            await new KeyValueStore(leader, _timeout, _time).WriteAsync(Put("j1", "other"), Put("m", "new"));
            _regions.Install(1, leader);
        }
    }

    private void Send(int region, params BackupStep[] steps) =>
        Array.ForEach(steps, step => _regions.Apply(region, RegionBackups.Encode(step, 100 + _backups)));

    private async Task FreezeAsync() =>
        Assert.True(await new FrozenRegions(_regions, ++_backups, _timeout, _time)
            .TryFreezeAsync(() => Task.CompletedTask, default));

    private async Task RewindAsync()
    {
        var routes = await _regions.ReadRoutesAsync(wantsAll: true, default, default);
        await new PointRewind(_storage, _storage.FindLatest()!, Open, _time) { CommandBytes = 1000 }
            .RunAsync(routes.Select(route => (route.Region, route.Range!.Value)), default);

        RegionClient Open(Model.GroupId region) => new(_regions.Open(region), _timeout, _time);
    }

    // A rewind can delay the expiry of a key by a millisecond.
    private async Task<string> ListAsync() => string.Join(
        ' ',
        await new KeyValueStore(_regions, _timeout, _time).ScanAsync(string.Empty)
            .Select(one => $"{one.Key}={one.Value}{one.ExpiresAt:s}").ToListAsync());
}
