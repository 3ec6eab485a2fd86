namespace Sampan.Io;

/// <summary>
/// The files of one store. The data of a file is durable after <see cref="IFile.Sync"/> or
/// <see cref="IFile.SyncData"/>. Its name, a rename or a deletion is durable after <see cref="SyncDirectory"/> of the
/// directory. Any part of everything else may be lost or kept in a crash. All calls block, and all failures throw
/// <see cref="FileSystemException"/>. Paths are absolute or relative to the working directory, as usual for the
/// operating system.
/// </summary>
public interface IFileSystem
{
    /// <summary>Opens a file.</summary>
    IFile Open(string path, FileOpenMode mode);

    /// <summary>Whether a file exists.</summary>
    bool FileExists(string path);

    /// <summary>Whether a directory exists.</summary>
    bool DirectoryExists(string path);

    /// <summary>
    /// Creates a directory (mode 0700), whose parent must exist. Does nothing if the directory exists.
    /// </summary>
    void CreateDirectory(string path);

    /// <summary>Returns the names (not paths) of the files and directories in a directory, in ordinal order.</summary>
    IReadOnlyList<string> List(string path);

    /// <summary>
    /// Renames a file or directory atomically. An existing file with the new name is replaced. Neither that file nor a
    /// file in a renamed directory may be open.
    /// </summary>
    void Rename(string from, string to);

    /// <summary>
    /// Gives a file a second name (a hard link). Returns false if that is not possible, for whatever reason.
    /// </summary>
    bool TryLink(string from, string to) => false;

    /// <summary>Deletes a file. Does nothing if it does not exist.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a directory and its contents. Does nothing if it does not exist.</summary>
    void DeleteDirectory(string path);

    /// <summary>
    /// Makes all names in a directory durable: creations, renames and deletions. As for every sync, each failure is
    /// <see cref="FileFailure.Device"/>.
    /// </summary>
    void SyncDirectory(string path);

    /// <summary>
    /// Takes an exclusive lock on a file until disposal or the end of the process. Returns null if it is already
    /// locked.
    /// </summary>
    IDisposable? TryLock(string path);

    /// <summary>Reads the size and the free space of the disk that has a directory; null if that fails.</summary>
    internal DiskUsage? ReadUsage(string directory) => null;

    /// <summary>
    /// Adds up the lengths of the files in a directory and below it. It opens no file, because closing a file would
    /// release the locks that a database of this process holds on it. What it cannot read counts as 0.
    /// </summary>
    internal long CountBytes(string directory) => 0;
}
