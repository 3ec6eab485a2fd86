using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Log;
using Sampan.Testing.Files;
using FileNames = Sampan.Storage.Log.LogFileNames;

namespace Sampan.Storage.Tests.Log;

/// <summary>
/// Tests that a start never loses durable data. At every step of a history that opens, recycles and copies segments,
/// each file is deleted or truncated, and each block is lost. The start must find all data or be refused. There is one
/// exception: a last batch that is damaged before it has a sync marker can be missing (F2), but nothing else.
/// </summary>
public sealed class LogLossTests
{
    private const int BlockBytes = 4096;

    /// <summary>The store has run before, so its log must exist.</summary>
    private static readonly LogOptions _options = LogScripts.Options with { MustExist = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_missing_or_shortened_segment_goes_unnoticed(bool isMarked)
    {
        foreach (var moment in History(isMarked))
        {
            foreach (var name in Segments(moment.Disk))
            {
                var path = $"{LogScripts.Folder}/{name}";
                var without = moment.Disk.Clone();
                without.DeleteFile(path);
                AssertTruth(moment, without, $"without {name}");
                foreach (var lengthBytes in (int[])[0, 46, BlockBytes, 5 * BlockBytes, (16 * BlockBytes) - 1])
                {
                    var cut = moment.Disk.Clone();
                    Change(cut, path, file => file.SetLength(lengthBytes));
                    AssertTruth(moment, cut, $"{name} cut to {lengthBytes}");
                }
            }
        }
    }

    /// <summary>A snapshot or a backup of a file system can lack the newest files.</summary>
    [Fact]
    public void No_missing_end_of_several_segments_goes_unnoticed()
    {
        foreach (var moment in History(isMarked: true))
        {
            var names = Segments(moment.Disk);
            for (var kept = 0; kept < names.Count; kept++)
            {
                var without = moment.Disk.Clone();
                names.Skip(kept).ToList().ForEach(name => without.DeleteFile($"{LogScripts.Folder}/{name}"));
                Assert.Null(TryDescribe(without));
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Level", "Slow")]
    public void No_lost_block_goes_unnoticed(bool isMarked)
    {
        var cut = 0;
        foreach (var moment in History(isMarked))
        {
            foreach (var name in Segments(moment.Disk))
            {
                for (var block = 0; block < 16; block++)
                {
                    foreach (var wound in (string[])["zeros", "noise", "flipped header", "flipped end"])
                    {
                        var hurt = moment.Disk.Clone();
                        Change(hurt, $"{LogScripts.Folder}/{name}", file => Strike(file, block, wound));
                        var isLast = !isMarked && moment.LastBatch.Contains((name, block));
                        cut += AssertTruth(moment, hurt, $"{name} block {block} {wound}", isLast) ? 0 : 1;
                    }
                }
            }
        }

        // This exception must occur. Otherwise, its documentation is wrong.
        Assert.Equal(!isMarked, cut > 0);
    }

    /// <summary>
    /// Only the header of the oldest segment is intact, and the previous segment no longer exists, because it was
    /// removed after the state block of this one was durable. Without this state block, the votes of the store are
    /// unknown.
    /// </summary>
    [Fact]
    public void A_store_never_begins_anew_on_an_oldest_segment_without_a_state_block()
    {
        var moment = History(isMarked: false).First(moment => Segments(moment.Disk)[0][15] > '1');
        var names = Segments(moment.Disk);
        names.Skip(1).ToList().ForEach(name => moment.Disk.DeleteFile($"{LogScripts.Folder}/{name}"));
        var path = $"{LogScripts.Folder}/{names[0]}";
        Change(moment.Disk, path, file => file.Write(BlockBytes, new byte[15 * BlockBytes]));
        foreach (var options in (LogOptions[])[_options, LogScripts.Options])
        {
            Assert.Throws<StorageDamagedException>(
                () => SegmentedLog.Open(moment.Disk, LogScripts.Folder, options, out _));
        }
    }

    // Returns true if all data exists or the start was refused. Returns false if the last batch is missing, which must
    // be allowed.
    private static bool AssertTruth(Moment moment, SimulatedFileSystem disk, string what, bool mayLoseLast = false)
    {
        var found = TryDescribe(disk);
        if (found is null || found == moment.State)
        {
            return true;
        }

        Assert.True(mayLoseLast && found == moment.StateBefore, $"{what}: {found}\nexpected: {moment.State}");
        return false;
    }

    /// <summary>Returns the disk after each batch of a history.</summary>
    private static IEnumerable<Moment> History(bool isMarked)
    {
        var disk = LogScripts.Disk();
        var model = new LogModel();
        using var log = SegmentedLog.Open(disk, LogScripts.Folder, LogScripts.Options, out _);
        yield return new Moment(disk.Clone(), string.Empty, string.Empty, []);
        foreach (var batch in Script())
        {
            var before = model.Describe();
            log.Append(batch);
            model.Take(batch);
            if (isMarked)
            {
                log.MarkIdle();
            }

            log.Preallocate();
            yield return new Moment(disk.Clone(), model.Describe(), before, LastBatch(disk));
        }

        Assert.True(log.SegmentCount < (int)Sequence(Segments(disk)[^1]), "nothing was recycled");
    }

    // Group 1 is slow, so its entries are copied to newer segments. Group 2 writes and compacts.
    private static IEnumerable<LogBatch> Script()
    {
        yield return LogScripts.Create(1);
        yield return LogScripts.Create(2);
        yield return LogBatch.Of(LogScripts.Entries(group: 1, term: 3, first: 1, count: 3));
        for (var first = 1UL; first <= 60; first += 2)
        {
            yield return LogBatch.Of(LogScripts.Entries(group: 2, term: 1 + (first / 9), first, count: 2, bytes: 7000));
            if (first % 3 == 0)
            {
                yield return LogBatch.Of(new StoreRecord
                {
                    Kind = StoreRecordKind.CompactionMark,
                    Group = new GroupId(2),
                    CompactedTo = new LogId(1 + (first / 9), first),
                });
            }
        }
    }

    private static HashSet<(string Name, int Block)> LastBatch(SimulatedFileSystem disk)
    {
        var name = Segments(disk)[^1];
        var inspector = new LogInspector(disk.Clone(), LogScripts.Folder, LogScripts.Options.Owner);
        var last = inspector.ReadBatches(Sequence(name)).Last(batch => batch.Kind != HeaderKind.Synced);
        var first = (int)(last.OffsetBytes / BlockBytes);
        return [.. Enumerable.Range(first, last.LengthBytes / BlockBytes).Select(block => (name, block))];
    }

    private static ulong Sequence(string name) =>
        LogFileNames.TrySegment(name, out var sequence) ? sequence : throw new ArgumentException(name, nameof(name));

    private static List<string> Segments(SimulatedFileSystem disk) =>
        [.. disk.Clone().List(LogScripts.Folder).Where(name => name.EndsWith(".log", StringComparison.Ordinal))];

    private static void Change(SimulatedFileSystem disk, string path, Action<IFile> change)
    {
        using var file = disk.Open(path, FileOpenMode.ReadWrite);
        change(file);
        file.Sync();
    }

    private static void Strike(IFile file, int block, string wound)
    {
        var bytes = new byte[BlockBytes];
        file.Read((long)block * BlockBytes, bytes);
        switch (wound)
        {
            case "zeros":
                Array.Clear(bytes);
                break;
            case "noise":
                new Prng((ulong)block).Fill(bytes);
                break;
            case "flipped header":
                bytes[20] ^= 1;
                break;
            default:
                bytes[^1] ^= 1;
                break;
        }

        file.Write((long)block * BlockBytes, bytes);
    }

    private static string? TryDescribe(SimulatedFileSystem disk)
    {
        try
        {
            using var log = SegmentedLog.Open(disk, LogScripts.Folder, _options, out var store);
            return LogModel.Describe(log, store);
        }
        catch (StorageDamagedException)
        {
            return null;
        }
    }

    private sealed record Moment(
        SimulatedFileSystem Disk, string State, string StateBefore, HashSet<(string Name, int Block)> LastBatch);
}
