using Sampan.Composition;
using Sampan.Io;

namespace Sampan.Members;

/// <summary>
/// Remembers on disk that a recovery has excluded this store. Otherwise, it would serve clients as a second cluster
/// when it starts while it cannot reach the recovered store. Any thread.
/// </summary>
internal sealed class Exclusion(StoreHost host, HostOptions options, IFileSystem files)
{
    private readonly string _path = Path.Combine(options.DataPath, "excluded");

    // Guards the creation of the file.
    private readonly Lock _gate = new();

    // A thread that sees this flag late only syncs the file again.
    private bool _isRecorded;

    /// <summary>Why the store must not start; null if it may.</summary>
    public string? Refusal => !files.FileExists(_path) ? null
        : "`sampan recover` has excluded this store from its cluster. To let it join the recovered cluster, empty its "
            + "data directory, and add it again. To undo the recovery, stop the recovered cluster, and delete the "
            + $"file {_path}.";

    /// <summary>Writes the file if the store has learned of its exclusion. Returns whether it is written.</summary>
    public async Task<bool> MaybeRecordAsync() => _isRecorded
        || (options.RemembersExclusion && host.Store?.IsFenced == true
            && await host.RunBlockingAsync("exclusion", Record).ConfigureAwait(false));

    private bool Record()
    {
        lock (_gate)
        {
            if (!files.FileExists(_path))
            {
                files.Open(_path, FileOpenMode.CreateNew).Dispose();
            }

            files.SyncDirectory(options.DataPath);
            return _isRecorded = true;
        }
    }
}
