using Sampan.Composition;
using Sampan.Io;

namespace Sampan.Members;

/// <summary>
/// Remembers on disk that this store is drained. Otherwise it would get the next groups, because it has the fewest. Any
/// thread.
/// </summary>
internal sealed class DrainMark(StoreHost host, string dataPath, IFileSystem files)
{
    private readonly string _path = Path.Combine(dataPath, "drained");

    // Guards the creation of the file.
    private readonly Lock _gate = new();

    /// <summary>Whether the store is drained. A thread that sees it late only offers the store once more.</summary>
    public bool IsSet { get; private set; }

    /// <summary>Reads the mark, before the store starts.</summary>
    public void Open() => IsSet = files.FileExists(_path);

    /// <summary>Answers <see cref="Health.Question.Drain"/>.</summary>
    public async Task<byte[]> SetAsync()
    {
        IsSet = true;
        return [await host.RunBlockingAsync("drain", Record).ConfigureAwait(false) ? (byte)1 : (byte)0];
    }

    private bool Record()
    {
        try
        {
            lock (_gate)
            {
                if (!files.FileExists(_path))
                {
                    files.Open(_path, FileOpenMode.CreateNew).Dispose();
                }

                files.SyncDirectory(dataPath);
                return true;
            }
        }
        catch (FileSystemException failure)
        {
            host.Events.OnRemark($"this store can get new groups after its next start: {failure.Message}");
            return false;
        }
    }
}
