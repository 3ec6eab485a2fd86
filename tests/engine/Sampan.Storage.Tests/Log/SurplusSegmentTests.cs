using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;
using Sampan.Testing.Files;

namespace Sampan.Storage.Tests.Log;

/// <summary>Tests that a log which becomes much shorter frees its segments in small steps.</summary>
public sealed class SurplusSegmentTests
{
    private const int Mebibyte = 1 << 20;

    private static readonly LogOptions _options =
        LogScripts.Options with { SegmentBytes = 3 * Mebibyte, EntryBytesMax = Mebibyte / 2 };

    private readonly SimulatedFileSystem _disk = LogScripts.Disk();
    private ulong _last;

    [Fact]
    public void Each_step_frees_at_most_a_mebibyte_and_survives_a_crash()
    {
        using var log = OpenCompacted();
        var crashes = new Prng(1);
        for (var used = _disk.UsedBytes; log.Preallocate() == PreallocationStatus.Working; used = _disk.UsedBytes)
        {
            Assert.InRange(used - _disk.UsedBytes, 0, Mebibyte);
            var crashed = _disk.Clone().Crash(crashes);
            using var found = SegmentedLog.Open(crashed, LogScripts.Folder, _options, out var store);
            Assert.Equal(_last, store.Groups[0].LastIndex);
            Assert.All(crashed.List(LogScripts.Folder), name =>
            {
                using var file = crashed.Open(Path.Combine(LogScripts.Folder, name), Io.FileOpenMode.Read);
                Assert.Equal(_options.SegmentBytes, file.LengthBytes);
            });
        }

        Assert.Equal(log.SegmentCount + 4, _disk.List(LogScripts.Folder).Count);
    }

    [Fact]
    public void A_log_that_grows_again_uses_them()
    {
        using var log = OpenCompacted();
        log.Preallocate();
        var files = _disk.List(LogScripts.Folder).Count;
        Fill(log, log.SegmentCount + 2);
        log.Preallocate();
        log.Preallocate();
        _disk.CapacityBytes = _disk.UsedBytes;
        Fill(log, log.SegmentCount + 4);
        Assert.Equal(files, _disk.List(LogScripts.Folder).Count);
    }

    [Fact]
    public void A_busy_log_keeps_some_until_it_is_quiet()
    {
        using var log = OpenCompacted();
        foreach (var surplusMax in new[] { 2, 0 })
        {
            while (log.Preallocate(surplusMax) == PreallocationStatus.Working)
            {
            }

            Assert.Equal(log.SegmentCount + 4 + surplusMax, _disk.List(LogScripts.Folder).Count);
        }
    }

    [Theory]
    [InlineData(10_000, 3)]
    [InlineData(100_000, 1)]
    public void Only_a_log_with_small_batches_fills_a_new_segment_step_by_step(int entryBytes, int steps)
    {
        using var log = SegmentedLog.Open(_disk, LogScripts.Folder, _options, out _);
        log.Append(LogScripts.Create(1));
        Fill(log, segments: 2, entryBytes);

        var statuses = Enumerable.Range(0, 5).Select(_ => log.Preallocate()).ToList();

        Assert.Equal(steps, statuses.IndexOf(PreallocationStatus.Ready));
        _disk.CapacityBytes = _disk.UsedBytes;
        Fill(log, segments: 4, entryBytes);
    }

    /// <summary>On a slow disk, a sync for each mebibyte would keep a restarted member away for minutes.</summary>
    [Fact]
    public void A_start_needs_no_more_syncs_for_larger_segments()
    {
        Assert.Equal(CountSyncs(3 * Mebibyte), CountSyncs(6 * Mebibyte));

        static long CountSyncs(int segmentBytes)
        {
            var (disk, options) = (LogScripts.Disk(), _options with { SegmentBytes = segmentBytes });
            SegmentedLog.Open(disk, LogScripts.Folder, options, out _).Dispose();
            return disk.CountOf(FileCallKind.SyncData);
        }
    }

    private SegmentedLog OpenCompacted()
    {
        var log = SegmentedLog.Open(_disk, LogScripts.Folder, _options, out _);
        log.Append(LogScripts.Create(1));
        Fill(log, segments: 8);
        log.Append(LogBatch.Of(new StoreRecord
        {
            Kind = StoreRecordKind.CompactionMark,
            Group = new GroupId(1),
            CompactedTo = new LogId(1, _last - 1),
        }));
        return log;
    }

    private void Fill(SegmentedLog log, int segments, int entryBytes = Mebibyte / 2)
    {
        while (log.SegmentCount < segments)
        {
            log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, ++_last, count: 1, bytes: entryBytes)));
        }
    }
}
