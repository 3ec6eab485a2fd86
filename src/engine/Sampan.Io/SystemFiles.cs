using Microsoft.Win32.SafeHandles;
using Sampan.Io.Unix;
using Sampan.Io.Windows;

namespace Sampan.Io;

/// <summary>
/// The file operations that differ between operating systems. <see cref="OsFileSystem"/> has everything that they have
/// in common. All failures throw <see cref="FileSystemException"/>, except those of <see cref="OpenStream"/>.
/// </summary>
internal abstract class SystemFiles
{
    /// <summary>The operations of this operating system.</summary>
    public static SystemFiles Current { get; } = OperatingSystem.IsWindows() ? new WindowsFiles() : new UnixFiles();

    /// <summary>Opens a file as the runtime does, and throws what the runtime throws.</summary>
    public abstract FileStream OpenStream(string path, FileStreamOptions options);

    /// <summary>Makes an open file durable.</summary>
    public abstract void SyncFile(SafeFileHandle handle, string path, bool dataOnly);

    /// <summary>Makes the names in a directory durable.</summary>
    public abstract void SyncDirectory(string path);

    /// <summary>Creates a directory. Fails with <see cref="FileFailure.Exists"/> if the name is in use.</summary>
    public abstract void CreateDirectory(string path);

    /// <summary>Renames a file or directory, and replaces an existing file.</summary>
    public abstract void Rename(string from, string to);

    /// <summary>Creates a hard link, and returns whether that has succeeded.</summary>
    public abstract bool TryLink(string from, string to);

    /// <summary>Deletes a file. Does nothing if it does not exist.</summary>
    public abstract void DeleteFile(string path);

    /// <summary>Deletes an empty directory. Does nothing if it does not exist.</summary>
    public abstract void DeleteEmptyDirectory(string path);

    /// <summary>Locks an open file until it is closed. Returns false if another process has locked it.</summary>
    public abstract bool TryLock(FileStream stream, string path);

    /// <summary>Whether a file could not be opened because another process has its lock.</summary>
    public abstract bool IsLocked(IOException thrown);

    /// <summary>Returns the kind of failure for an error number, as the runtime stores it in an exception.</summary>
    public abstract FileFailure FailureOf(int error);
}
