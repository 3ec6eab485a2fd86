using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Options;
using Sampan.Server.Tests.Fixture;
using Sampan.Storage.Identity;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a restore that fails leaves nothing that could start as an empty member.</summary>
[Trait("Level", "Slow")]
public sealed class MemberRestoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-restore-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_failing_disk_leaves_nothing(bool isFull, bool exists)
    {
        var path = Path.Combine(_folder, "member");
        if (exists)
        {
            Directory.CreateDirectory(path);
        }

        var files = new FailingFiles { IsFull = isFull, IsBroken = !isFull };
        var failure = Assert.ThrowsAny<Exception>(() => Restore(path, files));
        Assert.True(failure is FileSystemException or StorageFullException, failure.ToString());
        Assert.Equal(exists, Directory.Exists(path));
        Assert.True(!exists || Directory.GetFileSystemEntries(path).Length == 0);

        // The command can be repeated.
        Restore(path, new OsFileSystem());
        Assert.True(File.Exists(Path.Combine(path, "restored")));
        Assert.Throws<StoreRefusedException>(() => Restore(path, new OsFileSystem()));
    }

    private static void Restore(string path, IFileSystem files)
    {
        var settings = Settings.Gather(
            new Dictionary<string, string>(StringComparer.Ordinal) { ["data-dir"] = path },
            new Dictionary<string, string>(StringComparer.Ordinal),
            filePath: null);
        var state = RestoredState.Read(new MemoryBackup());
        new MemberRestore(files, InitialMember.From(settings)).Run(state, new byte[32], raisedBy: 0);
    }

    // A file of etcd without buckets: two descriptions, a free list and an empty root.
    private sealed class MemoryBackup : IBackupSource
    {
        private const string Content =
            "AAAAAAAAAAAEAAAAAAAAAO3aDO0CAAAAABAAAAAAAAADAAAAAAAAAAAAAAAAAAAAAg"
            + "AAAAAAAAAEAAAAAAAAAAAAAAAAAAAA7v2JRhFuUQc=";

        private readonly byte[] _bytes = new byte[4 * 4096];

        public MemoryBackup()
        {
            Convert.FromBase64String(Content).CopyTo(_bytes, 0);
            _bytes[3 * 4096] = 3;
            _bytes[(3 * 4096) + 8] = 2;
        }

        public long LengthBytes => _bytes.Length;

        public int Read(long offsetBytes, Span<byte> into)
        {
            var count = (int)Math.Clamp(_bytes.Length - offsetBytes, 0, into.Length);
            _bytes.AsSpan((int)offsetBytes, count).CopyTo(into);
            return count;
        }
    }
}
