using System.Security.Cryptography;
using Sampan.Etcd.Machine.Backup;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Cli.Snapshots;

/// <summary>
/// A snapshot file on disk: a file of etcd's format, followed by its SHA-256 hash. A copy of etcd's own file has none.
/// </summary>
internal sealed class EtcdSnapshotFile : IBackupSource, IDisposable
{
    // The format consists of pages, so the rest of the length tells whether there is a hash.
    private const int PageBytesMin = 512;
    private const int BufferBytes = 1 << 20;

    private readonly IFile _file;

    private EtcdSnapshotFile(IFile file, byte[] hash, bool hasHash)
    {
        _file = file;
        Hash = hash;
        HasHash = hasHash;
    }

    /// <summary>The hash of the data.</summary>
    public byte[] Hash { get; }

    /// <summary>Whether the file ends with its hash.</summary>
    public bool HasHash { get; }

    /// <inheritdoc/>
    public long LengthBytes => LengthOf(_file);

    /// <summary>
    /// Opens a file and checks its hash, unless <paramref name="isTrusted"/>. Throws
    /// <see cref="StorageDamagedException"/> if the hash is wrong or missing.
    /// </summary>
    public static EtcdSnapshotFile Open(IFileSystem files, string path, bool isTrusted)
    {
        if (!files.FileExists(path))
        {
            throw new StorageDamagedException($"there is no file {path}");
        }

        var file = files.Open(path, FileOpenMode.Read);
        var isOpen = false;
        try
        {
            var hash = HashOf(file);
            var stored = new byte[file.LengthBytes - LengthOf(file)];
            file.Read(LengthOf(file), stored);
            if (!isTrusted && stored.Length == 0)
            {
                throw new StorageDamagedException(
                    $"{path} does not end with a checksum: it is truncated, corrupt or not a snapshot. For a copy of "
                    + "etcd's file member/snap/db, add --skip-hash-check. `sampan group restore` reads backups of "
                    + "groups, and `sampan backup` those of whole clusters");
            }

            if (!isTrusted && !stored.AsSpan().SequenceEqual(hash))
            {
                throw new StorageDamagedException(
                    $"{path} is damaged: its checksum does not match its content. Use another copy");
            }

            isOpen = true;
            return new EtcdSnapshotFile(file, hash, stored.Length > 0);
        }
        finally
        {
            if (!isOpen)
            {
                file.Dispose();
            }
        }
    }

    /// <inheritdoc/>
    public int Read(long offsetBytes, Span<byte> into) =>
        _file.Read(offsetBytes, into[..(int)Math.Clamp(LengthBytes - offsetBytes, 0, into.Length)]);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static long LengthOf(IFile file) => file.LengthBytes % PageBytesMin == SHA256.HashSizeInBytes
        ? file.LengthBytes - SHA256.HashSizeInBytes
        : file.LengthBytes;

    private static byte[] HashOf(IFile file)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[BufferBytes];
        for (var read = 0L; read < LengthOf(file);)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, LengthOf(file) - read));
            var count = file.Read(read, part);
            if (count == 0)
            {
                break;
            }

            hash.AppendData(part[..count]);
            read += count;
        }

        return hash.GetHashAndReset();
    }
}
