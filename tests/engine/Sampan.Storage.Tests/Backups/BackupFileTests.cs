using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;
using Sampan.Storage.Snapshots;
using Sampan.Storage.Tests.Fixture;
using Sampan.Testing.Files;

namespace Sampan.Storage.Tests.Backups;

/// <summary>Purpose: a backup file has the whole state, or is refused.</summary>
public sealed class BackupFileTests
{
    private const string Path = "data/group.backup";

    private static readonly SnapshotMeta _meta = Snapshot.Meta(10);

    [Fact]
    public void The_state_comes_back_as_it_was()
    {
        var disk = Disks.WithData();
        Save(disk, bytes: 600_000);
        using var backup = BackupFile.Open(disk, Path);
        Assert.Equal((Snapshot.Group, _meta.Last), (backup.Group, backup.Meta.Last));

        var storage = new SnapshotStorage(disk, "data/snapshots");
        using (var sink = storage.Create(Snapshot.Group, _meta))
        {
            while (backup.WriteNext(sink))
            {
            }

            sink.Commit();
        }

        using var snapshot = storage.Open(Snapshot.Group, _meta.Last);
        Assert.Equal(backup.Manifest.ToArray(), snapshot.Manifest.ToArray());
    }

    /// <summary>Each byte counts: of the content, of the manifest and of its length.</summary>
    [Fact]
    public void A_damaged_or_cut_file_is_refused_and_replaces_nothing()
    {
        var disk = Disks.WithData();
        Save(disk, bytes: 100);
        var sound = Disks.Read(disk, Path);
        for (var i = 0; i < sound.Length; i++)
        {
            byte[] damaged = [.. sound];
            damaged[i] ^= 1;
            Refuse(damaged);
            Refuse(sound[..i]);
        }

        Refuse([.. sound, 0]);

        void Refuse(byte[] bytes)
        {
            using (var next = new NewBackup(disk, Path))
            {
                next.Write(bytes);
                Assert.Throws<StorageDamagedException>(() => next.Complete(Snapshot.Group));
            }

            Assert.Equal(["group.backup"], disk.List("data"));
            Assert.Equal(sound, Disks.Read(disk, Path));
        }
    }

    [Fact]
    public void A_backup_of_another_group_replaces_nothing()
    {
        var disk = Disks.WithData();
        Save(disk, bytes: 100);
        using var next = new NewBackup(disk, Path);
        next.Write(Disks.Read(disk, Path));
        Assert.Contains(
            "one of group 7, not 8",
            Assert.Throws<StorageDamagedException>(() => next.Complete(new GroupId(8))).Message);
    }

    [Fact]
    public void A_save_never_completes_with_the_file_of_a_later_one_which_the_next_save_deletes()
    {
        var disk = Disks.WithData();
        Save(disk, bytes: 100);
        var sound = Disks.Read(disk, Path);
        NewBackup? killed = null;
        using var first = new NewBackup(disk, Path);
        first.Write(sound);

        var error = Assert.Throws<FileSystemException>(() => first.Complete(_ => killed = new NewBackup(disk, Path)));

        Assert.Contains("another command", error.Message);
        Assert.Equal(sound, Disks.Read(disk, Path));
        Save(disk, bytes: 10);
        Assert.Equal(["group.backup"], disk.List("data"));
        killed?.Dispose();
    }

    /// <summary>A backup with the bytes of <paramref name="bytes"/> and an empty file before them.</summary>
    internal static void Save(SimulatedFileSystem disk, int bytes)
    {
        using var encoder = new BackupEncoder(Snapshot.Group, _meta, new State(bytes));
        using var file = new NewBackup(disk, Path);
        while (encoder.ReadNext() is { Length: > 0 } part)
        {
            file.Write(part.Span);
        }

        file.Complete(Snapshot.Group);
    }

    private sealed class State(int bytes) : ISnapshotWriter
    {
        private bool _hasBegun;

        public bool WriteNext(ISnapshotSink sink)
        {
            sink.BeginFile(_hasBegun ? "content" : "empty");
            sink.Write(_hasBegun ? [.. Enumerable.Range(0, bytes).Select(number => (byte)number)] : []);
            return _hasBegun = !_hasBegun;
        }

        public void Dispose()
        {
        }
    }
}
