using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Snapshots;
using Sampan.Storage.Tests.Fixture;
using Sampan.Storage.Tests.Log;

namespace Sampan.Storage.Tests;

/// <summary>
/// Tests that a data directory works with common file systems and paths. Otherwise, one error contains the path and the
/// cause.
/// </summary>
public sealed class DataDirectoryPlacesTests : IDisposable
{
    private static readonly StoreIdentity _identity = new()
    {
        ClusterId = 0xC1,
        Store = new StoreId(4),
        Incarnation = LogScripts.Options.Owner,
    };

    private readonly OsFileSystem _files = new();
    private readonly string _root = Directory.CreateTempSubdirectory("sampan-places-").FullName;

    [Theory]
    [InlineData("data")]
    [InlineData("data/")]
    [InlineData("./link/../data")]
    [InlineData("link")]
    [InlineData("link/")]
    [Trait("Level", "Slow")]
    public void Paths_of_every_form_work(string form)
    {
        Directory.CreateDirectory($"{_root}/target");
        Directory.CreateSymbolicLink($"{_root}/link", $"{_root}/target");
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, _root);
        AssertWorks($"{relative}/{form}");
        AssertWorks($"{_root}/{form}");
    }

    [Fact]
    public void A_link_to_nothing_is_named()
    {
        Directory.CreateSymbolicLink($"{_root}/link", $"{_root}/nowhere");
        var failure = Assert.Throws<FileSystemException>(() => AssertWorks($"{_root}/link"));
        Assert.Equal($"{_root}/link", failure.FilePath);
        Assert.Contains("target does not exist", failure.Message, StringComparison.Ordinal);
    }

    [MountFact("tmpfs")]
    public void A_tmpfs_works_and_a_read_only_one_is_named()
    {
        using var mounted = new MountedFolder("tmpfs");
        AssertWorks(mounted.Path);
        mounted.MakeReadOnly();
        var failure = Assert.Throws<FileSystemException>(() => AssertWorks(mounted.Path));
        Assert.Equal(FileFailure.Denied, failure.Failure);
        Assert.Contains(mounted.Path, failure.Message, StringComparison.Ordinal);
        Assert.Contains("Read-only", failure.Message, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>The image of a container contains data. Overlayfs cannot rename the directories of an image.</summary>
    [MountFact("overlay")]
    public void Snapshots_of_an_image_are_deleted_and_set_aside_on_an_overlay()
    {
        using var mounted = new MountedFolder("overlay", lower =>
        {
            AssertWorks(lower);
            var before = new SnapshotStorage(_files, $"{lower}/snapshots");
            Snapshot.Take(before, Snapshot.Meta(10));
            Snapshot.Take(before, Snapshot.Meta(20));
            Snapshot.Take(before, Snapshot.Meta(30));
            Disks.Flip(_files, $"{lower}/snapshots/{Snapshot.Group}/20/keys", 3);
        });
        AssertWorks(mounted.Path);
        var storage = new SnapshotStorage(_files, $"{mounted.Path}/snapshots");
        SnapshotMeta[] marked = [Snapshot.Meta(10), Snapshot.Meta(20), Snapshot.Meta(30)];
        var found = storage.Recover(Snapshot.Group, marked, []);
        Assert.Equal([10UL, 30UL], found.Select(meta => meta.Last.Index));
        storage.Delete(Snapshot.Group, Snapshot.Meta(10).Last);
        Assert.Equal(["20", "30"], _files.List($"{mounted.Path}/snapshots/{Snapshot.Group}"));
        Snapshot.Take(storage, Snapshot.Meta(40));
        Snapshot.AssertWhole(storage, Snapshot.Meta(30));
        Snapshot.AssertWhole(storage, Snapshot.Meta(40));
    }

    /// <summary>
    /// F4 on a file system that does not write in place: a full disk refuses appends, and they continue when there is
    /// space again.
    /// </summary>
    [MountFact("btrfs")]
    public void A_full_btrfs_stops_no_log_F4()
    {
        using var mounted = new MountedFolder("btrfs");
        var directory = $"{mounted.Path}/log";
        var model = new LogModel();
        using (var log = SegmentedLog.Open(_files, directory, LogScripts.Options, out _))
        {
            Append(log, model, LogScripts.Create(1));
            Fill($"{mounted.Path}/filler");
            var refused = AppendUntilRefused(log, model);
            Assert.True(log.MustSpareRoom);
            _files.DeleteFile($"{mounted.Path}/filler");
            _files.SyncDirectory(mounted.Path);
            while (log.Preallocate() == PreallocationStatus.Working)
            {
                // The number of steps is limited.
            }

            Append(log, model, refused);
            Assert.False(log.MustSpareRoom);
        }

        using var again = SegmentedLog.Open(_files, directory, LogScripts.Options, out var recovered);
        Assert.Equal(model.Describe(), LogModel.Describe(again, recovered));
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static LogBatch AppendUntilRefused(SegmentedLog log, LogModel model)
    {
        for (var index = 1UL; ; index++)
        {
            var batch = LogBatch.Of(LogScripts.Entries(group: 1, term: 1, index, count: 1, bytes: 8000));
            try
            {
                Append(log, model, batch);
            }
            catch (StorageFullException)
            {
                return batch;
            }
        }
    }

    private static void Append(SegmentedLog log, LogModel model, LogBatch batch)
    {
        log.Append(batch);
        model.Take(batch);
    }

    private void Fill(string path)
    {
        using var filler = _files.Open(path, FileOpenMode.CreateNew);
        var bytes = new byte[1 << 20];
        new Base.Prng(1).Fill(bytes);
        for (var (offset, size) = (0L, bytes.Length); size >= 4096;)
        {
            try
            {
                filler.Write(offset, bytes.AsSpan(0, size));
                offset += size;
            }
            catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
            {
                size /= 2;
            }
        }
    }

    // Starts twice like a store, and appends to the log.
    private void AssertWorks(string path)
    {
        for (var start = 0; start < 2; start++)
        {
            using var directory = StoreDirectory.Open(_files, path, _identity);
            using var log = SegmentedLog.Open(_files, directory.LogPath, LogScripts.Options, out _);
            directory.Complete();
            log.Append(LogBatch.Of(new StoreRecord
            {
                Kind = StoreRecordKind.ElectionTimeout,
                ElectionTimeout = TimeSpan.FromSeconds(1),
            }));
        }
    }
}
