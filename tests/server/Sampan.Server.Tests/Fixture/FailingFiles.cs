using Sampan.Io;

namespace Sampan.Server.Tests.Fixture;

/// <summary>
/// The file system of this machine with faults that the test switches on: all data syncs fail, or only those of the log
/// writer; no new files can be created; or file information cannot be read from the start.
/// </summary>
internal sealed class FailingFiles : IFileSystem
{
    private readonly OsFileSystem _files = new();
    private TaskCompletionSource? _hang;

    /// <summary>Whether data syncs wait until this is false again.</summary>
    public bool IsHung
    {
        get => _hang is not null;
        set => Interlocked.Exchange(ref _hang, value ? new TaskCompletionSource() : null)?.SetResult();
    }

    public bool IsBroken { get; set; }

    public bool IsBrokenForWriter { get; set; }

    public bool IsGone { get; init; }

    public bool IsFull { get; set; }

    /// <summary>Files whose path begins like this get no further bytes, as on a full disk.</summary>
    public string? FullPath { get; set; }

    private bool Fails => IsBroken || (IsBrokenForWriter && Thread.CurrentThread.Name is "log-writer");

    public IFile Open(string path, FileOpenMode mode) => IsFull && mode == FileOpenMode.CreateNew
        ? throw new FileSystemException(FileFailure.NoSpace, "open", path, "No space left on device")
        : new FailingFile(_files.Open(path, mode), path, this);

    public bool FileExists(string path) => IsGone
        ? throw new FileSystemException(FileFailure.Device, "stat", path, "Input/output error")
        : _files.FileExists(path);

    public bool DirectoryExists(string path) => _files.DirectoryExists(path);

    public void CreateDirectory(string path) => _files.CreateDirectory(path);

    public IReadOnlyList<string> List(string path) => _files.List(path);

    public void Rename(string from, string to) => _files.Rename(from, to);

    public void DeleteFile(string path) => _files.DeleteFile(path);

    public void DeleteDirectory(string path) => _files.DeleteDirectory(path);

    public void SyncDirectory(string path) => _files.SyncDirectory(path);

    public IDisposable? TryLock(string path) => _files.TryLock(path);

    private sealed class FailingFile(IFile file, string path, FailingFiles owner) : IFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(long offsetBytes, Span<byte> into) => file.Read(offsetBytes, into);

        public void Write(long offsetBytes, ReadOnlySpan<byte> from)
        {
            if (owner.FullPath is { } full && path.StartsWith(full, StringComparison.Ordinal)
                && offsetBytes + from.Length > file.LengthBytes)
            {
                throw new FileSystemException(FileFailure.NoSpace, "write", path, "No space left on device");
            }

            file.Write(offsetBytes, from);
        }

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        public void SyncData()
        {
            if (owner.Fails)
            {
                throw new FileSystemException(FileFailure.Device, "fdatasync", path, "Input/output error");
            }

            Volatile.Read(ref owner._hang)?.Task.Wait();
            file.SyncData();
        }

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
