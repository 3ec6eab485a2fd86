using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;
using Sampan.Testing.Files;

namespace Sampan.Storage.Tests.Log;

/// <summary>Tests appends, reads, the copying of old entries, and failures of the log.</summary>
public sealed class LogAppendTests
{
    private static readonly GroupId _slow = new(1);

    /// <summary>One sync of a whole segment would delay those of appends.</summary>
    [Fact]
    public void A_large_segment_is_synced_in_parts()
    {
        var disk = LogScripts.Disk();
        using var preallocated = new PreallocatedFiles(disk, "/", segmentBytes: 8 << 20, lastNumber: 0);
        var before = disk.CountOf(FileCallKind.SyncData);

        preallocated.Prepare(surplusMax: 0);

        Assert.Equal((0, before + 1), (preallocated.Count, disk.CountOf(FileCallKind.SyncData)));
    }

    /// <summary>
    /// An idle group next to one that writes and compacts must not keep many segments. Its entries are copied to the
    /// newest segment, and can be read before and after a restart.
    /// </summary>
    [Fact]
    public void An_idle_group_holds_no_thousand_segments()
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        log.Append(LogScripts.Create(2));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 3, first: 1, count: 5)));
        for (var last = 0UL; last < 400; last += 2)
        {
            log.Append(LogBatch.Of(LogScripts.Entries(group: 2, term: 1, last + 1, count: 2, bytes: 5000)));
            log.Append(Compaction(group: 2, new LogId(1, last + 1)));
            log.Preallocate();
            Assert.InRange(log.SegmentCount, 1, 8);
            Assert.Equal(5, Read(log, _slow, new IndexRange(1, 6)).Count);
        }

        Assert.True(log.LastBatch > 400);
        Assert.InRange(disk.List(LogScripts.Folder).Count, 3, 14);
        var inspector = new LogInspector(disk, LogScripts.Folder, LogScripts.Options.Owner);
        var kinds = inspector.ReadSegments()
            .SelectMany(segment => inspector.ReadBatches(segment.Sequence))
            .SelectMany(batch => batch.Records)
            .Select(record => record.Kind)
            .ToList();
        Assert.Contains(RecordKind.CopiedEntry, kinds);
        var found = LogScripts.Describe(disk.Crash(new Prng(1)));
        Assert.Contains("Command:3/5", found, StringComparison.Ordinal);
    }

    /// <summary>
    /// A received snapshot can replace the log in the same batch that contains the marker of an older snapshot. This
    /// marker is ignored, because the log does not continue from it (I-30).
    /// </summary>
    [Fact]
    public void A_snapshot_that_was_overtaken_in_its_batch_is_not_marked()
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 20)));
        var batch = LogBatch.Of(new StoreRecord
        {
            Kind = StoreRecordKind.SnapshotMark,
            Group = new GroupId(1),
            Snapshot = LogScripts.Snapshot(new LogId(1, 12)),
        });
        batch.Tasks.Add(new PersistTask(new GroupId(1), number: 2)
        {
            HardState = new HardState(2, ReplicaId.None, 30),
            Snapshot = LogScripts.Snapshot(new LogId(2, 30)),
        });
        log.Append(batch);

        using var found = SegmentedLog.Open(
            disk.Crash(new Prng(1)), LogScripts.Folder, LogScripts.Options, out var store);
        Assert.Equal([30UL], store.Groups.Single().Snapshots.Select(mark => mark.Last.Index));
    }

    /// <summary>
    /// The snapshot markers of a state block are taken without changes, even if a new marker would remove one of them.
    /// Otherwise, the comparison with the next state block would fail.
    /// </summary>
    [Fact]
    public void Marks_that_went_back_are_read_as_they_were_written()
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 12)));
        log.Append(Mark(group: 1, new LogId(1, 10)));
        log.Append(Mark(group: 1, new LogId(1, 8)));
        log.Append(Compaction(group: 1, new LogId(1, 10)));
        for (var first = 13UL; first < 60; first++)
        {
            log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first, count: 1, bytes: 7900)));
            log.Append(Compaction(group: 1, new LogId(1, first - (first % 8))));
            log.Preallocate();
            using var found = SegmentedLog.Open(disk.Clone(), LogScripts.Folder, LogScripts.Options, out var store);
            Assert.Equal([8UL, 10UL], store.Groups.Single().Snapshots.Select(mark => mark.Last.Index).Order());
        }
    }

    /// <summary>Copied entries must never restore entries that were truncated, compacted or replaced later.</summary>
    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(13)]
    public void Long_histories_with_forwarding_end_as_they_should(ulong seed)
    {
        var prng = new Prng(seed);
        var disk = LogScripts.Disk(seed);
        var model = new LogModel();
        using var log = LogScripts.Open(disk);
        for (var i = 0; i < 1500; i++)
        {
            var batch = LogScripts.Draw(prng, model);
            log.Append(batch);
            model.Take(batch);
            if (i % 50 == 0)
            {
                log.Preallocate();
                Assert.Equal(model.Describe(), LogScripts.Describe(disk.Clone()));
            }
        }

        Assert.Equal(model.Describe(), LogScripts.Describe(disk.Crash(prng)));
    }

    /// <summary>Reads respect the limit, return at least one entry, and never return removed ones.</summary>
    [Fact]
    public void Reads_give_what_is_there()
    {
        using var log = LogScripts.Open(LogScripts.Disk());
        log.Append(LogScripts.Create(1));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 6, bytes: 100)));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 2, first: 4, count: 1, bytes: 100)));
        Assert.Equal(4, Read(log, _slow, new IndexRange(1, 9)).Count);
        Assert.Single(Read(log, _slow, new IndexRange(1, 9), bytesMax: 1));
        Assert.Equal(2, Read(log, _slow, new IndexRange(1, 9), bytesMax: 264).Count);
        Assert.Equal(2UL, Read(log, _slow, new IndexRange(4, 5))[0].Term);
        log.Append(Compaction(group: 1, new LogId(1, 2)));
        Assert.Empty(Read(log, _slow, new IndexRange(2, 5)));
        Assert.Equal(2, Read(log, _slow, new IndexRange(3, 9)).Count);
        Assert.Empty(Read(log, new GroupId(5), new IndexRange(1, 2)));
        log.Append(LogBatch.Of(new StoreRecord
        {
            Kind = StoreRecordKind.Tombstone,
            Group = _slow,
            Replica = new ReplicaId(1),
        }));
        Assert.Empty(Read(log, _slow, new IndexRange(3, 9)));
    }

    /// <summary>A record that a start would refuse must never reach the disk.</summary>
    [Fact]
    public void Impossible_batches_are_not_written()
    {
        AssertRefused(LogBatch.Of(LogScripts.Entries(group: 9, term: 1, first: 1, count: 1)));
        AssertRefused(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 4, count: 1)));
        AssertRefused(LogBatch.Of(new PersistTask(_slow, 1) { HardState = new HardState(0, new ReplicaId(2), 0) }));
        AssertRefused(LogBatch.Of(new PersistTask(_slow, 1) { HardState = new HardState(1, new ReplicaId(2), 0) }));
        AssertRefused(Compaction(group: 1, new LogId(1, 9)));
        AssertRefused(LogScripts.Create(group: 1, replica: 2));
    }

    /// <summary>F1: after the first failed write or sync, every call fails, and nothing is retried.</summary>
    [Theory]
    [InlineData(FileCallKind.Write)]
    [InlineData(FileCallKind.SyncData)]
    internal void The_first_failure_is_the_last(FileCallKind kind)
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        disk.AddFault(new FileFault { Kind = kind });
        var batch = LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 1));
        var first = Assert.Throws<FileSystemException>(() => log.Append(batch));
        disk.ClearFaults();
        var calls = disk.CallCount;
        FileSystemException[] later =
        [
            Assert.Throws<FileSystemException>(() => log.Append(batch)),
            Assert.Throws<FileSystemException>(log.MarkIdle),
            Assert.Throws<FileSystemException>(() => log.Preallocate()),
            Assert.Throws<FileSystemException>(() => Read(log, _slow, new IndexRange(1, 2))),
        ];
        Assert.All(later, failure => Assert.Equal(first.Message, failure.Message));
        Assert.Equal(calls, disk.CallCount);
    }

    /// <summary>
    /// After a failed sync, the cache may contain a batch that the disk never stored. The start must ignore it or make
    /// it durable, so that the next start after a power failure finds the same data.
    /// </summary>
    [Fact]
    public void What_a_start_found_stays_found()
    {
        for (var seed = 0UL; seed < 40; seed++)
        {
            var disk = LogScripts.Disk(seed);
            using var log = LogScripts.Open(disk);
            log.Append(LogScripts.Create(1));
            disk.AddFault(new FileFault { Kind = FileCallKind.SyncData });
            Assert.Throws<FileSystemException>(
                () => log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 9, bytes: 900))));
            var next = disk.Kill();
            var found = LogScripts.Describe(next);
            Assert.Equal(found, LogScripts.Describe(next.Crash(new Prng(seed))));
        }
    }

    /// <summary>
    /// F4: the log reports that there is no space for new segments. Appends continue with the preallocated ones. Then
    /// the disk has space again.
    /// </summary>
    [Fact]
    public void A_full_disk_stops_nothing_while_spares_last()
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        disk.CapacityBytes = disk.UsedBytes;
        var last = 0UL;
        while (log.SegmentCount < 3)
        {
            log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, last + 1, count: 1, bytes: 8000)));
            last++;
        }

        Assert.Equal(PreallocationStatus.NoSpace, log.Preallocate());
        Assert.DoesNotContain(disk.List(LogScripts.Folder), name => name.EndsWith(".tmp", StringComparison.Ordinal));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, last + 1, count: 1, bytes: 8000)));
        disk.CapacityBytes = long.MaxValue;
        while (log.Preallocate() == PreallocationStatus.Working)
        {
            // The number of steps is limited.
        }

        Assert.Equal(2, disk.List(LogScripts.Folder).Count(name => name.EndsWith(".spare", StringComparison.Ordinal)));
    }

    /// <summary>An append allocates only the index of its entries.</summary>
    [Fact]
    public void An_append_allocates_only_its_index()
    {
        var options = LogScripts.Options with { SegmentBytes = 1 << 24 };
        using var log = SegmentedLog.Open(new SilentFileSystem(), LogScripts.Folder, options, out _);
        log.Append(LogScripts.Create(1));
        PersistTask[][] tasks = [.. Enumerable.Range(0, 600)
            .Select(i => new[] { LogScripts.Entries(group: 1, term: 1, (ulong)i + 1, count: 1) })];
        foreach (var task in tasks.Take(100))
        {
            log.Append(task, []);
        }

        // The index grows in steps. Sometimes .NET also allocates memory on this thread, for example when it loads
        // types late or recompiles methods. Most of these chunks must not allocate at all.
        var allocated = tasks.Skip(100).Chunk(20).Select(chunk =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            foreach (var task in chunk)
            {
                log.Append(task, []);
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }).Order().ToList();
        Assert.Equal(0, allocated[allocated.Count / 2]);
        Assert.InRange(allocated.Sum(), 0, 500 * 64);
    }

    private static void AssertRefused(LogBatch batch)
    {
        var disk = LogScripts.Disk();
        using var log = LogScripts.Open(disk);
        log.Append(LogScripts.Create(1));
        log.Append(LogBatch.Of(LogScripts.Entries(group: 1, term: 1, first: 1, count: 2)));
        var writes = disk.CountOf(FileCallKind.Write);
        Assert.Throws<InvariantViolationException>(() => log.Append(batch));
        Assert.Equal(writes, disk.CountOf(FileCallKind.Write));
    }

    private static LogBatch Mark(ulong group, LogId last) => LogBatch.Of(new StoreRecord
    {
        Kind = StoreRecordKind.SnapshotMark,
        Group = new GroupId(group),
        Snapshot = LogScripts.Snapshot(last),
    });

    private static LogBatch Compaction(ulong group, LogId to) => LogBatch.Of(new StoreRecord
    {
        Kind = StoreRecordKind.CompactionMark,
        Group = new GroupId(group),
        CompactedTo = to,
    });

    private static List<Entry> Read(SegmentedLog log, GroupId group, IndexRange range, long bytesMax = long.MaxValue)
    {
        var into = new List<Entry>();
        Assert.Equal(log.Read(group, range, bytesMax, into), into.Count);
        return into;
    }
}
