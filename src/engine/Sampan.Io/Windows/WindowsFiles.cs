using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Sampan.Io.Windows;

/// <summary>
/// The file operations of Windows.
/// <para>
/// Names are durable because of three calls: a rename waits until it is on the disk; NTFS writes the names of a file to
/// its journal before the flush of the file returns; and <see cref="SyncDirectory"/> flushes the directory, which some
/// file systems refuse.
/// </para>
/// </summary>
internal sealed class WindowsFiles : SystemFiles
{
    private const uint ShareAll = 1 | 2 | 4;
    private const uint OpenExisting = 3;

    // The rights to write to a file, to add a directory to a directory, and to delete.
    private const uint WriteAccess = 0x40000000;
    private const uint AddDirectoryAccess = 4;
    private const uint DeleteAccess = 0x10000;

    private const uint OpenDirectories = 0x02000000;
    private const uint OpenLinks = 0x00200000;

    private const uint ReplaceExisting = 1;
    private const uint WriteThrough = 8;

    // Other programs ignore a lock beyond the end of the file, and can read the file.
    private const long LockOffset = long.MaxValue - 1;

    private readonly FileConflicts _conflicts = new(time => new ThreadPark().Park(time));

    /// <inheritdoc/>
    public override FileStream OpenStream(string path, FileStreamOptions options)
    {
        FileStream? stream = null;
        _conflicts.Repeat(() =>
        {
            try
            {
                stream = new FileStream(path, options);
                return WindowsError.None;
            }
            catch (IOException thrown) when (IsSharingConflict(thrown))
            {
                return WindowsError.Sharing;
            }
        });
        return stream ?? new FileStream(path, options);
    }

    /// <inheritdoc/>
    public override void SyncFile(SafeFileHandle handle, string path, bool dataOnly)
    {
        ObjectDisposedException.ThrowIf(handle.IsClosed, handle);
        var error = Flush(handle);
        if (error == WindowsError.Access)
        {
            // The file is open for reading only. Windows flushes it for a handle that may write.
            using var writer = Open(path, WriteAccess, ShareAll, flags: 0);
            error = writer.IsInvalid ? Marshal.GetLastPInvokeError() : Flush(writer);
        }

        if (error != WindowsError.None)
        {
            throw FailedFlush(error, path);
        }
    }

    /// <inheritdoc/>
    public override void SyncDirectory(string path)
    {
        using var handle = Open(path, AddDirectoryAccess, ShareAll, OpenDirectories);
        var error = handle.IsInvalid ? Marshal.GetLastPInvokeError() : Flush(handle);
        if (error != WindowsError.None && !WindowsError.IsRefusedFlush(error))
        {
            throw handle.IsInvalid ? WindowsError.Of(error, "CreateFile", path) : FailedFlush(error, path);
        }
    }

    /// <inheritdoc/>
    public override void CreateDirectory(string path)
    {
        if (!Kernel32.CreateDirectory(LongPath.Of(path), 0))
        {
            throw WindowsError.Of(Marshal.GetLastPInvokeError(), "CreateDirectory", path);
        }
    }

    /// <inheritdoc/>
    public override bool TryLink(string from, string to) =>
        Kernel32.CreateHardLink(LongPath.Of(to), LongPath.Of(from), security: 0);

    /// <inheritdoc/>
    public override void Rename(string from, string to)
    {
        // Windows reports a name in use as a missing permission, which would be taken for a conflict.
        if (Directory.Exists(to) || (File.Exists(to) && Directory.Exists(from)))
        {
            throw new FileSystemException(
                FileFailure.Exists, "MoveFileEx", to, "a directory, or another kind of entry, has that name");
        }

        var error = _conflicts.Repeat(() => Move(from, to, ReplaceExisting | WriteThrough));
        if (error != WindowsError.None)
        {
            throw WindowsError.Of(error, "MoveFileEx", from);
        }
    }

    /// <inheritdoc/>
    public override void DeleteFile(string path)
    {
        if (Directory.Exists(path))
        {
            if (new DirectoryInfo(path).LinkTarget is null)
            {
                throw new FileSystemException(FileFailure.Denied, "DeleteFile", path, "it is a directory");
            }

            DeleteEmptyDirectory(path);
            return;
        }

        var name = IsOpen(path) ? MoveAside(path) : path;
        var error = _conflicts.Repeat(
            () => Kernel32.Delete(LongPath.Of(name)) ? 0 : Marshal.GetLastPInvokeError());
        if (error != WindowsError.None && !WindowsError.IsMissing(error))
        {
            throw WindowsError.Of(error, "DeleteFile", path);
        }
    }

    /// <inheritdoc/>
    public override void DeleteEmptyDirectory(string path)
    {
        var error = _conflicts.Repeat(
            () => Kernel32.RemoveDirectory(LongPath.Of(path)) ? 0 : Marshal.GetLastPInvokeError());
        if (error != WindowsError.None && !WindowsError.IsMissing(error))
        {
            throw WindowsError.Of(error, "RemoveDirectory", path);
        }
    }

    // Windows releases the lock of a process some time after its end, so a restarted program has to wait for it.
    /// <inheritdoc/>
    public override bool TryLock(FileStream stream, string path) =>
        _conflicts.Repeat(() => Lock(stream, path)) == WindowsError.None;

    /// <inheritdoc/>
    public override bool IsLocked(IOException thrown) => (thrown.HResult & 0xFFFF) == WindowsError.Locked;

    /// <inheritdoc/>
    public override FileFailure FailureOf(int error) => WindowsError.FailureOf(error);

    private int Lock(FileStream stream, string path)
    {
        try
        {
            if (OperatingSystem.IsWindows())
            {
                stream.Lock(LockOffset, 1);
            }

            return WindowsError.None;
        }
        catch (IOException thrown) when (IsLocked(thrown))
        {
            return WindowsError.Locked;
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "LockFile", path);
        }
    }

    private static bool IsSharingConflict(IOException thrown) => (thrown.HResult & 0xFFFF) == WindowsError.Sharing;

    private static SafeFileHandle Open(string path, uint access, uint share, uint flags) =>
        Kernel32.Open(LongPath.Of(path), access, share, 0, OpenExisting, flags, 0);

    private static int Move(string from, string to, uint flags) =>
        Kernel32.Move(LongPath.Of(from), LongPath.Of(to), flags) ? 0 : Marshal.GetLastPInvokeError();

    private static int Flush(SafeFileHandle handle) => Kernel32.Flush(handle) ? 0 : Marshal.GetLastPInvokeError();

    // After any failed sync, the contents of the disk are unknown, whatever the reason is.
    private static FileSystemException FailedFlush(int error, string path) =>
        new(FileFailure.Device, "FlushFileBuffers", path, Marshal.GetPInvokeErrorMessage(error));

    private static bool IsOpen(string path)
    {
        using var handle = Open(path, DeleteAccess, share: 0, OpenLinks);
        return handle.IsInvalid && Marshal.GetLastPInvokeError() == WindowsError.Sharing;
    }

    // Some file systems keep the name of a deleted file until the file is closed. The name must be free at once.
    private static string MoveAside(string path)
    {
        var aside = $"{path}.{Path.GetRandomFileName()}.deleted";
        return Move(path, aside, flags: 0) == WindowsError.None ? aside : path;
    }
}
