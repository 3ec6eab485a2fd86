using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Sampan.Io.Unix;

/// <summary>The file operations of Linux and macOS. Syncs are in <see cref="OsSync"/>.</summary>
internal sealed class UnixFiles : SystemFiles
{
    private const uint DirectoryMode0700 = 0x1C0;
    private const int LockExclusiveNonBlocking = 2 | 4;

    /// <inheritdoc/>
    public override FileStream OpenStream(string path, FileStreamOptions options) => new(path, options);

    /// <inheritdoc/>
    public override void SyncFile(SafeFileHandle handle, string path, bool dataOnly) =>
        OsSync.File(handle, path, dataOnly);

    /// <inheritdoc/>
    public override void SyncDirectory(string path) => OsSync.Directory(path);

    /// <inheritdoc/>
    public override void CreateDirectory(string path)
    {
        if (LibC.MakeDirectory(path, DirectoryMode0700) != 0)
        {
            throw Errno.Last("mkdir", path);
        }
    }

    /// <inheritdoc/>
    public override bool TryLink(string from, string to) => LibC.Link(from, to) == 0;

    /// <inheritdoc/>
    public override void Rename(string from, string to)
    {
        if (LibC.Rename(from, to) == 0)
        {
            return;
        }

        throw Marshal.GetLastPInvokeError() switch
        {
            // The new name belongs to an object of another kind.
            Errno.NotDirectory or Errno.IsDirectory => new FileSystemException(
                FileFailure.Exists,
                "rename",
                to,
                Marshal.GetLastPInvokeErrorMessage()),
            _ => Errno.Last("rename", from),
        };
    }

    /// <inheritdoc/>
    public override void DeleteFile(string path)
    {
        if (LibC.Unlink(path) != 0 && Marshal.GetLastPInvokeError() != Errno.NoEntry)
        {
            throw Errno.Last("unlink", path);
        }
    }

    /// <inheritdoc/>
    public override void DeleteEmptyDirectory(string path)
    {
        if (LibC.RemoveDirectory(path) != 0 && Marshal.GetLastPInvokeError() != Errno.NoEntry)
        {
            throw Errno.Last("rmdir", path);
        }
    }

    /// <inheritdoc/>
    public override bool TryLock(FileStream stream, string path) =>
        LibC.Lock((int)stream.SafeFileHandle.DangerousGetHandle(), LockExclusiveNonBlocking) == 0
        || (Marshal.GetLastPInvokeError() == Errno.WouldBlock ? false : throw Errno.Last("flock", path));

    // The runtime takes a shared lock when it opens the file, and another process has the exclusive lock.
    /// <inheritdoc/>
    public override bool IsLocked(IOException thrown) => thrown.HResult == Errno.WouldBlock;

    /// <inheritdoc/>
    public override FileFailure FailureOf(int error) => Errno.FailureOf(error);
}
