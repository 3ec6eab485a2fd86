using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Backups;

/// <summary>
/// Receives a backup into a file. It gets its name when it is complete, correct and durable, so a failure leaves an
/// earlier file as it was. Of two that overlap, the earlier one fails. One thread at a time.
/// </summary>
internal sealed class NewBackup : IDisposable
{
    private const string Suffix = ".sampan-part";

    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly string _partPath;
    private readonly IFile _part;
    private long _writtenBytes;

    /// <summary>
    /// Creates an empty file beside this path, or beside the target of this link. Throws
    /// <see cref="FileSystemException"/> on failure.
    /// </summary>
    public NewBackup(IFileSystem files, string path)
    {
        path = files is OsFileSystem ? RegularFiles.Resolve(path) : path;
        if (files.DirectoryExists(path))
        {
            throw new FileSystemException(FileFailure.Exists, "open", path, "it is a directory; name a file");
        }

        _files = files;
        _path = path;

        // With a shared name, this backup could give the path to the incomplete file of another one.
#pragma warning disable RS0030 // The name must differ between processes, and no result depends on it.
        _partPath = $"{path}.{Path.GetFileNameWithoutExtension(Path.GetRandomFileName())}{Suffix}";
#pragma warning restore RS0030
        DeleteOtherParts();
        _part = files.Open(_partPath, FileOpenMode.CreateNew);
    }

    /// <summary>Appends bytes.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        _part.Write(_writtenBytes, bytes);
        _writtenBytes += bytes.Length;
    }

    /// <summary>
    /// Replaces the file at the path, and returns the time of the last entry in it. Throws
    /// <see cref="StorageDamagedException"/> if this is no backup of the group.
    /// </summary>
    public DateTime Complete(GroupId group)
    {
        Sync();
        using var written = BackupFile.Open(_files, _partPath);
        if (written.Group != group)
        {
            throw new StorageDamagedException($"the backup is one of group {written.Group}, not {group}");
        }

        Replace();
        return new DateTime(written.Meta.TimeTicks, DateTimeKind.Utc);
    }

    /// <summary>Replaces the file at the path, unless a check of the new file's path throws an exception.</summary>
    public void Complete(Action<string> check)
    {
        Sync();
        check(_partPath);
        Replace();
    }

    /// <summary>Closes the file, and deletes it if it is not complete.</summary>
    public void Dispose()
    {
        _part.Dispose();
        _files.DeleteFile(_partPath);
    }

    // Killed commands leave their files behind.
    private void DeleteOtherParts()
    {
        var (folder, start) = (ParentDirectory.Of(_path), $"{Path.GetFileName(_path)}.");
        foreach (var name in _files.DirectoryExists(folder) ? _files.List(folder) : [])
        {
            if (name.Length == Path.GetFileName(_partPath).Length
                && name.StartsWith(start, StringComparison.Ordinal) && name.EndsWith(Suffix, StringComparison.Ordinal))
            {
                _files.DeleteFile($"{_path}.{name[start.Length..]}");
            }
        }
    }

    private void Sync()
    {
        _part.Sync();
        RequirePart();
    }

    private void RequirePart()
    {
        if (!_files.FileExists(_partPath))
        {
            throw new FileSystemException(FileFailure.Exists, "write", _path, "another command has begun to save it");
        }
    }

    private void Replace()
    {
        RequirePart();
        _files.Rename(_partPath, _path);
        _files.SyncDirectory(ParentDirectory.Of(_path));
    }
}
