using Microsoft.Win32.SafeHandles;
using Sampan.Io.Unix;

namespace Sampan.Io;

/// <summary>
/// An open file of the operating system. The runtime reads and writes data, because it completes partial writes and
/// repeats interrupted calls. Syncs are direct system calls (see <see cref="SystemFiles"/>).
/// </summary>
internal sealed class OsFile : IFile
{
    private readonly FileStream _owner;
    private readonly SafeFileHandle _handle;
    private readonly string _path;
    private readonly bool _mayWrite;
    private readonly bool _canSeek;

    /// <summary>Takes ownership of an unbuffered stream, and uses its handle.</summary>
    public OsFile(FileStream owner, string path, bool mayWrite)
    {
        _owner = owner;
        _handle = owner.SafeFileHandle;
        _path = path;
        _mayWrite = mayWrite;
        _canSeek = owner.CanSeek;
    }

    /// <inheritdoc/>
    public long LengthBytes
    {
        get
        {
            try
            {
                return RandomAccess.GetLength(_handle);
            }
            catch (IOException thrown)
            {
                throw SystemErrors.Wrapped(thrown, "fstat", _path);
            }
            catch (NotSupportedException thrown)
            {
                throw SystemErrors.Wrapped(thrown, "fstat", _path);
            }
        }
    }

    /// <inheritdoc/>
    public int Read(long offsetBytes, Span<byte> into)
    {
        ThrowIfUnseekable("read");
        try
        {
            var read = 0;
            while (read < into.Length)
            {
                var count = RandomAccess.Read(_handle, into[read..], offsetBytes + read);
                if (count == 0)
                {
                    break;
                }

                read += count;
            }

            return read;
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "read", _path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "read", _path);
        }
    }

    /// <inheritdoc/>
    public void Write(long offsetBytes, ReadOnlySpan<byte> from)
    {
        ThrowIfReadOnly("write");
        ThrowIfUnseekable("write");
        try
        {
            RandomAccess.Write(_handle, from, offsetBytes);
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "write", _path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "write", _path);
        }
        catch (ArgumentOutOfRangeException) when (offsetBytes >= 0)
        {
            throw SystemErrors.TooLarge("write", _path);
        }
    }

    /// <inheritdoc/>
    public void SetLength(long lengthBytes)
    {
        ThrowIfReadOnly("ftruncate");
        try
        {
            RandomAccess.SetLength(_handle, lengthBytes);
        }
        catch (IOException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "ftruncate", _path);
        }
        catch (UnauthorizedAccessException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "ftruncate", _path);
        }
        catch (NotSupportedException thrown)
        {
            throw SystemErrors.Wrapped(thrown, "ftruncate", _path);
        }
        catch (ArgumentOutOfRangeException) when (lengthBytes >= 0)
        {
            throw SystemErrors.TooLarge("ftruncate", _path);
        }
    }

    /// <inheritdoc/>
    public bool TryReserve(long lengthBytes)
    {
        ThrowIfReadOnly("fallocate");
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
        {
            return false;
        }

        if (LibC.Allocate(_handle, mode: 0, offset: 0, lengthBytes) == 0)
        {
            return true;
        }

        // After any other failure, the caller writes zeros, which shows whether the disk has failed.
        var failure = Errno.Last("fallocate", _path);
        return failure.Failure == FileFailure.NoSpace ? throw failure : false;
    }

    /// <inheritdoc/>
    public void SyncData() => SystemFiles.Current.SyncFile(_handle, _path, dataOnly: true);

    /// <inheritdoc/>
    public void Sync() => SystemFiles.Current.SyncFile(_handle, _path, dataOnly: false);

    /// <inheritdoc/>
    public void Dispose() => _owner.Dispose();

    // After one failed lseek, the runtime takes the file for a pipe, and would ignore the offset of each call.
    private void ThrowIfUnseekable(string operation)
    {
        if (!_canSeek)
        {
            throw new FileSystemException(FileFailure.Device, operation, _path, "the file does not support seeking");
        }
    }

    private void ThrowIfReadOnly(string operation)
    {
        if (!_mayWrite)
        {
            throw new FileSystemException(FileFailure.Denied, operation, _path, "the file is open for reading only");
        }
    }
}
