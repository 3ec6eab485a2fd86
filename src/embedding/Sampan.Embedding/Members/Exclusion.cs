using Sampan.Composition;
using Sampan.Io;

namespace Sampan.Members;

/// <summary>
/// Remembers on disk that its cluster has excluded this store. Otherwise, it would serve clients as a second cluster
/// when it starts while it cannot reach that cluster. Any thread.
/// </summary>
internal sealed class Exclusion(LocalStore host, HostOptions options, IFileSystem files)
{
    private const string FileName = "excluded";

    private readonly string _path = Path.Combine(options.DataPath, FileName);

    // Guards the creation of the file.
    private readonly Lock _gate = new();

    // A thread that sees this flag late only syncs the file again.
    private bool _isRecorded;

    /// <summary>Why the store must not start; null if it may.</summary>
    public string? Refusal => !files.FileExists(_path) ? null
        : "This store is excluded from its cluster, after `sampan recover` on another store, after the loss of its "
            + "disk, or as a copy. If that cluster runs, move the data directory away, and add the store again. If you "
            + $"have stopped that cluster for good, delete the file {_path} to start this store. If the recovery has "
            + "named this store as a survivor, keep the directory, and run the same command here.";

    /// <summary>Lets a stopped store start again, after a recovery has included it.</summary>
    public static void Delete(IFileSystem files, string dataPath)
    {
        files.DeleteFile(Path.Combine(dataPath, FileName));
        files.SyncDirectory(dataPath);
    }

    /// <summary>Writes the file if the store has learned of its exclusion. Returns whether it is written.</summary>
    public async Task<bool> MaybeRecordAsync()
    {
        if (_isRecorded || !host.Store.IsFenced)
        {
            return _isRecorded;
        }

        return await host.RunBlockingAsync("exclusion", Record).ConfigureAwait(false);
    }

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
