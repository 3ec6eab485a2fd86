using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Snapshots;

namespace Sampan.Storage.Backups;

/// <summary>
/// Reads the state of a group from a backup file, and verifies its checksums. The content can be written once. One
/// thread at a time.
/// </summary>
internal sealed class BackupFile : ISnapshotWriter
{
    private const int PartBytes = 256 * 1024;

    private readonly IFileSystem _files;
    private readonly SnapshotManifest _manifest;

    // Open and allocated only while the content is read, because a restore can have thousands of backups.
    private IFile? _file;
    private byte[] _buffer = [];

    // The last part that was read: the file of the snapshot, its checksum so far, and its missing bytes.
    private int _current = -1;
    private uint _crc;
    private long _remaining;
    private long _offset;
    private int _read;

    private BackupFile(IFileSystem files, string path, SnapshotManifest manifest)
    {
        _files = files;
        Path = path;
        _manifest = manifest;
    }

    /// <summary>The path of the file.</summary>
    public string Path { get; }

    /// <summary>The group.</summary>
    public GroupId Group => _manifest.Group;

    /// <summary>The position of the state in the group's log, and the members at that time.</summary>
    public SnapshotMeta Meta => _manifest.Meta;

    /// <summary>The description of the state, which differs for other states.</summary>
    public ReadOnlyMemory<byte> Manifest => _manifest.Bytes;

    /// <summary>
    /// Reads a backup once to check it. Throws <see cref="StorageDamagedException"/> if the file is missing,
    /// incomplete, damaged or no backup of a group.
    /// </summary>
    public static BackupFile Open(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
        {
            throw new StorageDamagedException($"there is no file {path}");
        }

        using var file = files.Open(path, FileOpenMode.Read);
        using var backup = new BackupFile(files, path, ReadManifest(file, path));
        while (backup.ReadNext())
        {
            // Compares the checksums.
        }

        return new BackupFile(files, path, backup._manifest);
    }

    /// <inheritdoc/>
    public bool WriteNext(ISnapshotSink sink)
    {
        var last = _current;
        if (!ReadNext())
        {
            return false;
        }

        if (_current != last)
        {
            sink.BeginFile(_manifest.Files[_current].Name);
        }

        sink.Write(_buffer.AsSpan(0, _read));
        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
        _buffer = [];
    }

    private static SnapshotManifest ReadManifest(IFile file, string path)
    {
        var end = file.LengthBytes - sizeof(int);
        var length = new byte[sizeof(int)];
        var count = end > 0 && file.Read(end, length) == length.Length
            ? BinaryPrimitives.ReadInt32LittleEndian(length)
            : 0;
        if (count > 0 && count <= Math.Min(end, SnapshotManifest.BytesMax))
        {
            var bytes = new byte[count];
            file.Read(end - count, bytes);
            if (SnapshotManifest.IsNewerFormat(bytes))
            {
                // The message names both formats.
                SnapshotManifest.Decode(bytes, path);
            }

            if (SnapshotManifest.TryDecode(bytes) is { } manifest
                && manifest.Files.Sum(one => (decimal)one.LengthBytes) == end - count)
            {
                return manifest;
            }
        }

        throw new StorageDamagedException(
            $"{path} is no backup of a group, or it is cut or damaged. Backups of etcd's data are restored by "
            + "`sampan snapshot restore`");
    }

    // Reads the next part of the content into the buffer; returns false at the end.
    private bool ReadNext()
    {
        if (_remaining == 0)
        {
            if (_current + 1 >= _manifest.Files.Count)
            {
                Dispose();
                return false;
            }

            _current++;
            _crc = 0;
            _remaining = _manifest.Files[_current].LengthBytes;
        }

        _file ??= _files.Open(Path, FileOpenMode.Read);
        _buffer = _buffer.Length == 0 ? new byte[PartBytes] : _buffer;
        _read = _file.Read(_offset, _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, _remaining)));
        _crc = Crc32C.Append(_crc, _buffer.AsSpan(0, _read));
        _offset += _read;
        _remaining -= _read;
        var isSound = _remaining == 0 ? _crc == _manifest.Files[_current].Crc32C : _read > 0;
        return isSound
            ? true
            : throw new StorageDamagedException(
                $"{Path} is damaged: the checksum of its part {_manifest.Files[_current].Name} is wrong. Use another "
                + "copy");
    }
}
