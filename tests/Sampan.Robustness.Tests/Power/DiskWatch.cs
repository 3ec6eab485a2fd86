namespace Sampan.Robustness.Tests.Power;

/// <summary>Executes an action once, at the n-th change of a disk at a <see cref="PowerFailurePoint"/>.</summary>
internal sealed class DiskWatch : IDisposable
{
    private readonly FileSystemWatcher _watcher;
    private readonly Lazy<bool> _done;
    private readonly PowerFailurePoint _moment;
    private int _left;

    /// <summary>Starts watching.</summary>
    public DiskWatch(string path, PowerFailurePoint moment, int count, Action action)
    {
        _moment = moment;
        _left = count;
        _done = new Lazy<bool>(() =>
        {
            action();
            return true;
        });
        _watcher = new FileSystemWatcher(path) { IncludeSubdirectories = true };
        if (moment != PowerFailurePoint.Start)
        {
            // Every batch changes a file of the log. The other moments can be recognized only by changes of names.
            _watcher.NotifyFilter = NotifyFilters.FileName | NotifyFilters.DirectoryName;
        }

        _watcher.Created += See;
        _watcher.Changed += See;
        _watcher.Deleted += See;
        _watcher.Renamed += See;
        _watcher.EnableRaisingEvents = true;
    }

    /// <summary>Whether the action was executed.</summary>
    public bool IsDone => _done.IsValueCreated;

    /// <summary>Executes the action now if this has not happened yet. Returns when it is completed.</summary>
    public bool Act() => _done.Value;

    /// <inheritdoc/>
    public void Dispose() => _watcher.Dispose();

    // Called by one thread.
    private void See(object sender, FileSystemEventArgs change)
    {
        if (!Belongs(change) || --_left != 0)
        {
            return;
        }

        try
        {
            Act();
        }
        catch (IOException)
        {
            // The next caller of Act gets the exception.
        }
    }

    private bool Belongs(FileSystemEventArgs change) => _moment switch
    {
        PowerFailurePoint.Start => true,
        PowerFailurePoint.Writes => false,
        PowerFailurePoint.Segment => IsSegment(change.FullPath) && change.ChangeType != WatcherChangeTypes.Deleted,
        PowerFailurePoint.Snapshot => change.FullPath.Contains("/snapshots/", StringComparison.Ordinal),
        PowerFailurePoint.Flush => change.FullPath.EndsWith(".sst", StringComparison.Ordinal),
        PowerFailurePoint.Checkpoint => IsOfQueue(change.FullPath) && !IsOfMessages(change.FullPath),
        PowerFailurePoint.MessageFile or PowerFailurePoint.Transfer => IsOfMessages(change.FullPath),
        _ => IsSegment((change as RenamedEventArgs)?.OldFullPath)
            || (IsSegment(change.FullPath) && change.ChangeType == WatcherChangeTypes.Deleted),
    };

    private static bool IsOfQueue(string path) => path.Contains("/queue/", StringComparison.Ordinal);

    private static bool IsOfMessages(string path) => IsOfQueue(path) && char.IsAsciiDigit(Path.GetFileName(path)[0]);

    private static bool IsSegment(string? path) =>
        path is not null && path.Contains("/log/", StringComparison.Ordinal)
        && path.EndsWith(".log", StringComparison.Ordinal);
}
