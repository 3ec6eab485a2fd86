using System.IO.Enumeration;

namespace Sampan.Io;

/// <summary>
/// The files of the operating system. Syncs are direct system calls with error checks. On Linux and macOS, files are
/// created with mode 0600 and directories with 0700, both limited by the umask; on Windows, they inherit the
/// permissions of their directory. Can be used from any thread.
/// <para>
/// On macOS, a sync includes the cache of the drive (F_FULLFSYNC). On Windows, another program that has a file open can
/// prevent calls, as a virus scanner does. They are repeated for four seconds.
/// </para>
/// </summary>
public sealed class OsFileSystem : IFileSystem
{
    private const UnixFileMode FileMode0600 = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly SystemFiles _system = SystemFiles.Current;

    /// <inheritdoc/>
    public IFile Open(string path, FileOpenMode mode)
    {
        Check(path);
        var system = mode == FileOpenMode.CreateNew ? FileMode.CreateNew : FileMode.Open;
        var mayWrite = mode != FileOpenMode.Read;
        try
        {
            return new OsFile(OpenStream(path, system, mayWrite), path, mayWrite);
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "open", path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "open", path);
        }
    }

    /// <inheritdoc/>
    public bool FileExists(string path) => AttributesOf(path) is { } found && !found.HasFlag(FileAttributes.Directory);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) =>
        AttributesOf(path) is { } found && found.HasFlag(FileAttributes.Directory);

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        Check(path);
        try
        {
            _system.CreateDirectory(path);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.Exists && DirectoryExists(path))
        {
            // The directory is there, which is what the caller wants.
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string path)
    {
        var names = EntriesOf(path).ConvertAll(entry => entry.Name);
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        Check(from);
        Check(to);
        _system.Rename(from, to);
    }

    /// <inheritdoc/>
    public bool TryLink(string from, string to)
    {
        Check(from);
        Check(to);
        return _system.TryLink(from, to);
    }

    /// <inheritdoc/>
    DiskUsage? IFileSystem.ReadUsage(string directory)
    {
        try
        {
            return DiskUsage.Read(directory) is { TotalBytes: > 0 } usage ? usage : null;
        }
        catch (IOException)
        {
            return null;
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    long IFileSystem.CountBytes(string directory)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        try
        {
            // A file that is deleted meanwhile has no length here, whereas FileInfo would throw.
            return new FileSystemEnumerable<long>(
                directory, static (ref entry) => entry.IsDirectory ? 0 : entry.Length, options).Sum();
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        Check(path);
        _system.DeleteFile(path);
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string path)
    {
        if (AttributesOf(path) is null)
        {
            return;
        }

        foreach (var entry in EntriesOf(path))
        {
            var inner = Path.Combine(path, entry.Name);
            // Delete a link itself, not its target.
            if (entry.Attributes.HasFlag(FileAttributes.Directory) && entry.LinkTarget is null)
            {
                DeleteDirectory(inner);
            }
            else
            {
                DeleteFile(inner);
            }
        }

        _system.DeleteEmptyDirectory(path);
    }

    /// <inheritdoc/>
    public void SyncDirectory(string path)
    {
        Check(path);
        _system.SyncDirectory(path);
    }

    /// <inheritdoc/>
    public IDisposable? TryLock(string path)
    {
        Check(path);
        FileStream stream;
        try
        {
            stream = OpenStream(path, FileMode.OpenOrCreate, mayWrite: true);
        }
        catch (IOException thrown) when (_system.IsLocked(thrown))
        {
            return null;
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "open", path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "open", path);
        }

        var isLocked = false;
        try
        {
            isLocked = _system.TryLock(stream, path);
            return isLocked ? stream : null;
        }
        finally
        {
            if (!isLocked)
            {
                stream.Dispose();
            }
        }
    }

    // A zero byte would end the path in the system call, so the call would access another file.
    private static void Check(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (path.Contains('\0', StringComparison.Ordinal))
        {
            throw new ArgumentException("a path must not contain a zero byte", nameof(path));
        }
    }

    private FileStream OpenStream(string path, FileMode mode, bool mayWrite)
    {
        var options = new FileStreamOptions
        {
            Mode = mode,
            Access = mayWrite ? FileAccess.ReadWrite : FileAccess.Read,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (mode != FileMode.Open && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileMode0600;
        }

        return _system.OpenStream(path, options);
    }

    // Returns null if nothing exists at the path. Other errors are thrown: an inaccessible file is not a missing one.
    private static FileAttributes? AttributesOf(string path)
    {
        Check(path);
        try
        {
            return File.GetAttributes(path);
        }
        catch (IOException thrown)
        {
            var failure = SystemErrors.Wrapped(thrown, "stat", path);
            return failure.Failure == FileFailure.NotFound ? null : throw failure;
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "stat", path);
        }
    }

    private List<FileSystemInfo> EntriesOf(string path)
    {
        Check(path);
        try
        {
            return [.. new DirectoryInfo(path).EnumerateFileSystemInfos()];
        }
        catch (IOException thrown) when (FileExists(path))
        {
            throw new FileSystemException(FileFailure.NotFound, "list", path, thrown.Message);
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "list", path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "list", path);
        }
    }
}
