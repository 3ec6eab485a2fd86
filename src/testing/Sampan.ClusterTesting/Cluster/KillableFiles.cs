using Sampan.Io;

namespace Sampan.Cluster;

/// <summary>
/// The files of a store that can be killed: from then on, nothing changes them, as after the end of a process. Any
/// thread.
/// </summary>
internal sealed class KillableFiles(IFileSystem files) : IFileSystem
{
    // Guards the field below.
    private readonly Lock _gate = new();
    private bool _isKilled;

    /// <summary>All later changes fail.</summary>
    public void Kill()
    {
        lock (_gate)
        {
            _isKilled = true;
        }
    }

    /// <inheritdoc/>
    public IFile Open(string path, FileOpenMode mode)
    {
        if (mode == FileOpenMode.CreateNew)
        {
            Check("open", path);
        }

        return new KillableFile(this, files.Open(path, mode), path);
    }

    /// <inheritdoc/>
    public bool FileExists(string path) => files.FileExists(path);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        Check("mkdir", path);
        files.CreateDirectory(path);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string path) => files.List(path);

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        Check("rename", from);
        files.Rename(from, to);
    }

    /// <inheritdoc/>
    public bool TryLink(string from, string to)
    {
        Check("link", to);
        return files.TryLink(from, to);
    }

    /// <inheritdoc/>
    public void DeleteFile(string path)
    {
        Check("unlink", path);
        files.DeleteFile(path);
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string path)
    {
        Check("rmdir", path);
        files.DeleteDirectory(path);
    }

    /// <inheritdoc/>
    public void SyncDirectory(string path)
    {
        Check("fsync", path);
        files.SyncDirectory(path);
    }

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => files.TryLock(path);

    /// <summary>Throws if the store was killed.</summary>
    public void Check(string operation, string path)
    {
        lock (_gate)
        {
            if (!_isKilled)
            {
                return;
            }
        }

        throw new FileSystemException(FileFailure.Device, operation, path, "the test killed this store");
    }

    private sealed class KillableFile(KillableFiles owner, IFile file, string path) : IFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(long offsetBytes, Span<byte> into) => file.Read(offsetBytes, into);

        public void Write(long offsetBytes, ReadOnlySpan<byte> from)
        {
            owner.Check("write", path);
            file.Write(offsetBytes, from);
        }

        public void SetLength(long lengthBytes)
        {
            owner.Check("ftruncate", path);
            file.SetLength(lengthBytes);
        }

        public void SyncData()
        {
            owner.Check("fdatasync", path);
            file.SyncData();
        }

        public void Sync()
        {
            owner.Check("fsync", path);
            file.Sync();
        }

        public void Dispose() => file.Dispose();
    }
}
