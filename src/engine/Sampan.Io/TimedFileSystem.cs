namespace Sampan.Io;

/// <summary>
/// A file system that measures the time of syncs: data syncs, which only the log uses, and those of all other files.
/// </summary>
internal sealed class TimedFileSystem : IFileSystem
{
    private readonly IFileSystem _files;
    private readonly Action<TimeSpan> _onSync;
    private readonly TimeProvider _time;

    /// <summary>
    /// Creates a file system that reports each sync of another one. The function is called on workers, and must return
    /// at once.
    /// </summary>
    public TimedFileSystem(IFileSystem files, Action<TimeSpan> onSync, TimeProvider time)
    {
        _files = files;
        _onSync = onSync;
        _time = time;
    }

    /// <summary>Gets the time of each sync of a file that is not the log's. The same rules apply.</summary>
    public Action<TimeSpan>? OnFullSync { get; init; }

    /// <inheritdoc/>
    public IFile Open(string path, FileOpenMode mode) => new TimedFile(_files.Open(path, mode), this);

    /// <inheritdoc/>
    DiskUsage? IFileSystem.ReadUsage(string directory) => _files.ReadUsage(directory);

    /// <inheritdoc/>
    long IFileSystem.CountBytes(string directory) => _files.CountBytes(directory);

    /// <inheritdoc/>
    public bool FileExists(string path) => _files.FileExists(path);

    /// <inheritdoc/>
    public bool DirectoryExists(string path) => _files.DirectoryExists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path) => _files.CreateDirectory(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string path) => _files.List(path);

    /// <inheritdoc/>
    public void Rename(string from, string to) => _files.Rename(from, to);

    /// <inheritdoc/>
    public bool TryLink(string from, string to) => _files.TryLink(from, to);

    /// <inheritdoc/>
    public void DeleteFile(string path) => _files.DeleteFile(path);

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => _files.DeleteDirectory(path);

    /// <inheritdoc/>
    public void SyncDirectory(string path) => _files.SyncDirectory(path);

    /// <inheritdoc/>
    public IDisposable? TryLock(string path) => _files.TryLock(path);

    private sealed class TimedFile(IFile file, TimedFileSystem owner) : IFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(long offsetBytes, Span<byte> into) => file.Read(offsetBytes, into);

        public void Write(long offsetBytes, ReadOnlySpan<byte> from) => file.Write(offsetBytes, from);

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        public bool TryReserve(long lengthBytes) => file.TryReserve(lengthBytes);

        public void SyncData()
        {
            var begun = owner._time.GetTimestamp();
            file.SyncData();
            owner._onSync(owner._time.GetElapsedTime(begun));
        }

        public void Sync()
        {
            var begun = owner._time.GetTimestamp();
            file.Sync();
            owner.OnFullSync?.Invoke(owner._time.GetElapsedTime(begun));
        }

        public void Dispose() => file.Dispose();
    }
}
