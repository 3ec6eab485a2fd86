using Sampan.Base;
using Sampan.Io;
using Sampan.Storage.Recovery;

namespace Sampan.Storage.Identity;

/// <summary>
/// The data directory of a store, locked for this process. It contains the identity (<c>store.json</c>), the log and
/// the snapshots. Opened before all other parts of the store, and disposed after them.
/// </summary>
internal sealed class StoreDirectory : IDisposable
{
    /// <summary>The file that contains the identity of a data directory.</summary>
    public const string IdentityName = "store.json";

    private const string TemporaryName = "store.json.tmp";
    private const string LockName = "lock";

    // The identity of a store whose first data is still being written.
    private const string UnfinishedName = "unfinished-restore";

    // The root of a file system has it.
    private const string LostAndFound = "lost+found";

    // The number of unknown files that the warning lists. A home directory can contain hundreds.
    private const int UnknownNamesMax = 8;

    // An empty store must not start next to this data. It belongs to a store that lost its identity, or to etcd: an
    // operator who passes etcd's data directory to Sampan expects to find the keys in it.
    private static readonly string[] _dataNames = ["log", "snapshots", "member"];

    private static readonly string[] _restoredNames =
        ["log", "snapshots", "queue", FirstState.OriginName, UnfinishedName];

    // Files that an interrupted first start leaves, and those in the root of a file system.
    private static readonly string[] _emptyNames = [LockName, TemporaryName, IdentityName, LostAndFound];

    private readonly IFileSystem _files;
    private readonly IDisposable? _lock;

    private StoreDirectory(IFileSystem files, string path, StoredIdentity stored, IDisposable? heldLock)
    {
        _files = files;
        _lock = heldLock;
        Path = path;
        Identity = stored.Identity;
        IsComplete = stored.IsComplete;
    }

    /// <summary>The format of the identity file that this code reads and writes.</summary>
    public static int Format => IdentityFile.Format;

    /// <summary>The path of the directory.</summary>
    public string Path { get; }

    /// <summary>The identity of the store, which is durable.</summary>
    public StoreIdentity Identity { get; }

    /// <summary>
    /// Whether a start has made both the log and the identity durable, which happens before anything is sent. From then
    /// on, a missing log is damage: without it, the store would have forgotten its votes, but its peers would still
    /// trust it.
    /// </summary>
    public bool IsComplete { get; private set; }

    /// <summary>Warnings about the directory for the operator, in full sentences.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>The directory of the log, which the log creates.</summary>
    public string LogPath => LogPathOf(Path);

    /// <summary>The directory of the snapshots, which the snapshot storage creates.</summary>
    public string SnapshotPath => SnapshotPathOf(Path);

    internal static string LogPathOf(string path) => System.IO.Path.Combine(path, "log");

    internal static string SnapshotPathOf(string path) => System.IO.Path.Combine(path, "snapshots");

    /// <summary>
    /// Opens a data directory and returns when its identity is durable. Its parent must exist. A directory without data
    /// of a store gets the passed identity; other files in it stay, and <see cref="Warnings"/> lists them. A directory
    /// with an identity must belong to the passed cluster and store, and keeps its incarnation. For every other
    /// directory, throws <see cref="StoreRefusedException"/> and changes nothing.
    /// </summary>
    /// <param name="files">The file system.</param>
    /// <param name="path">The directory.</param>
    /// <param name="wanted">
    /// The cluster and the store. The incarnation consists of 128 new random bits and is used only if the directory has
    /// none.
    /// </param>
    public static StoreDirectory Open(IFileSystem files, string path, StoreIdentity wanted)
    {
        Invariant.Holds(wanted.Incarnation.IsBound);
        Invariant.Holds(wanted.Store.Value != 0);
        var isNew = !files.DirectoryExists(path);
        if (!isNew)
        {
            // Checked before the lock is taken, because the lock would leave its file in a directory of another
            // program. Checked again under the lock.
            Find(files, path, wanted);
        }
        else
        {
            Make(files, path);
        }

        var held = Lock(files, path);
        var (isOpen, isOwn) = (false, false);
        try
        {
            var found = Find(files, path, wanted);

            // If another process created the identity after the first check, this one must not delete the directory.
            isOwn = isNew && found is null;
            var warnings = found is null ? WarningsOf(files, path) : [];
            found ??= Create(files, path, wanted);

            // An existing identity is synced too: an earlier process may have renamed the file and then stopped. Peers
            // record an incarnation permanently, so no power failure may remove it from now on.
            files.SyncDirectory(path);
            SyncName(files, path, isNew);
            isOpen = true;
            return new StoreDirectory(files, path, found, held) { Warnings = warnings };
        }
        finally
        {
            if (!isOpen)
            {
                if (isOwn)
                {
                    // Still under the lock, which another process may be waiting to take.
                    TakeBack(files, path, isNew: true);
                }

                held.Dispose();
            }
        }
    }

    /// <summary>
    /// Locks a directory until the result is disposed. Throws a <see cref="StoreRefusedException"/> if it is in use.
    /// </summary>
    public static IDisposable Lock(IFileSystem files, string path) =>
        files.TryLock(System.IO.Path.Combine(path, LockName)) ?? throw InUse(path);

    /// <summary>Returns the refusal of a store whose directory is locked.</summary>
    internal static StoreRefusedException InUse(string path) =>
        new(StoreRefusal.Locked, $"the data directory {path} is in use by another process");

    /// <summary>
    /// Creates the directory of a store that begins with data. The identity gets its name last, so no store starts in
    /// an unfinished directory. If <paramref name="write"/> fails, nothing is left. Throws
    /// <see cref="StoreRefusedException"/> if the directory is not empty.
    /// </summary>
    internal static void Create(IFileSystem files, string path, StoreIdentity identity, Action write)
    {
        RequireEmpty(files, path);
        var isNew = !files.DirectoryExists(path);
        if (isNew)
        {
            Make(files, path);
        }

        using var held = Lock(files, path);
        RequireEmpty(files, path);
        var isDone = false;
        try
        {
            foreach (var name in _restoredNames.Intersect(files.List(path), StringComparer.Ordinal))
            {
                // The mark goes last, so that another crash leaves no data without it.
                Delete(files, System.IO.Path.Combine(path, name));
                files.SyncDirectory(path);
            }

            var unfinished = System.IO.Path.Combine(path, UnfinishedName);
            WriteFile(files, unfinished, new StoredIdentity(identity, IsComplete: true));
            files.SyncDirectory(path);
            write();
            files.SyncDirectory(path);
            files.Rename(unfinished, System.IO.Path.Combine(path, IdentityName));
            files.SyncDirectory(path);
            SyncName(files, path, isNew);
            isDone = true;
        }
        finally
        {
            if (!isDone)
            {
                // Still under the lock, which another process may be waiting to take.
                TakeBack(files, path, isNew);
            }
        }
    }

    /// <summary>Refuses a directory that has more than the files of an interrupted restore. Changes nothing.</summary>
    internal static void RequireEmpty(IFileSystem files, string path)
    {
        var names = files.DirectoryExists(path) ? files.List(path) : [];
        var left = names.Contains(UnfinishedName, StringComparer.Ordinal) ? _restoredNames : [];
        if (files.FileExists(path) || names.Except([LostAndFound, LockName, .. left], StringComparer.Ordinal).Any())
        {
            throw new StoreRefusedException(
                StoreRefusal.NotEmpty, $"{path} is not an empty directory; name one that is empty or does not exist");
        }
    }

    /// <summary>
    /// Opens the data directory of a stopped store for inspection. Nothing in it is created or changed, and no store
    /// can start in it until this object is disposed. Throws <see cref="StoreRefusedException"/> if there is no store,
    /// or if the store is running.
    /// </summary>
    public static StoreDirectory OpenForReading(IFileSystem files, string path)
    {
        if (!files.DirectoryExists(path))
        {
            throw new StoreRefusedException(StoreRefusal.NoStore, $"there is no directory {path}");
        }

        var held = LockForReading(files, path);
        var isOpen = false;
        try
        {
            var found = Read(files, path) ?? throw new StoreRefusedException(
                StoreRefusal.NoStore,
                $"the directory {path} has no {IdentityName}: it is not the data directory of a store");
            isOpen = true;
            return new StoreDirectory(files, path, found, held);
        }
        finally
        {
            if (!isOpen)
            {
                held?.Dispose();
            }
        }
    }

    /// <summary>
    /// Records that the first start is complete, which means that the log exists and is durable. Called before anything
    /// is sent. Returns when the record is durable, and does nothing if it already was.
    /// </summary>
    public void Complete()
    {
        if (IsComplete)
        {
            return;
        }

        Write(_files, Path, new StoredIdentity(Identity, IsComplete: true));
        _files.SyncDirectory(Path);
        IsComplete = true;
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose() => _lock?.Dispose();

    // In a copy of a data directory, the lock file may be missing or inaccessible. No store runs in such a copy.
    private static IDisposable? LockForReading(IFileSystem files, string path)
    {
        var lockPath = System.IO.Path.Combine(path, LockName);
        if (!files.FileExists(lockPath))
        {
            return null;
        }

        try
        {
            return files.TryLock(lockPath) ?? throw new StoreRefusedException(
                StoreRefusal.Locked,
                $"the data directory {path} is in use by a running store; stop the store first, or query its "
                + "endpoint");
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.Denied)
        {
            return null;
        }
    }

    private static StoredIdentity? Read(IFileSystem files, string path)
    {
        var identityPath = System.IO.Path.Combine(path, IdentityName);
        if (!files.FileExists(identityPath))
        {
            return null;
        }

        var bytes = ReadAll(files, identityPath);
        var format = IdentityFile.FormatOf(bytes);
        if (format > IdentityFile.Format)
        {
            throw new StoreRefusedException(
                StoreRefusal.NewerFormat,
                $"{identityPath} has format {format}, this version reads {IdentityFile.Format}: the directory was "
                + "used by a later version; start that version");
        }

        if (format is > 0 and < IdentityFile.Format)
        {
            throw new StoreRefusedException(
                StoreRefusal.OlderFormat,
                $"{identityPath} has format {format}, this version reads {IdentityFile.Format}: the directory was used "
                + "by a version from before the first release, and cannot be converted; use an empty directory");
        }

        return IdentityFile.TryDecode(bytes, out var stored)
            ? stored
            : throw new StoreRefusedException(
                StoreRefusal.Damaged,
                $"{identityPath} is damaged, and the store cannot start without its identity: restore the file, or "
                + "remove the store from its groups by a membership change, and start it with an empty directory");
    }

    private static byte[] ReadAll(IFileSystem files, string path)
    {
        using var file = files.Open(path, FileOpenMode.Read);
        var bytes = new byte[Math.Min(file.LengthBytes, IdentityFile.BytesMax + 1)];
        var count = file.Read(0, bytes);
        return bytes[..count];
    }

    // Returns the identity in the directory; null if the directory contains no data of a store.
    private static StoredIdentity? Find(IFileSystem files, string path, StoreIdentity wanted)
    {
        if (Read(files, path) is { } found)
        {
            Compare(path, found.Identity, wanted);
            return found;
        }

        if (files.FileExists(System.IO.Path.Combine(path, UnfinishedName)))
        {
            throw new StoreRefusedException(
                StoreRefusal.NotEmpty, $"the restore of the data directory {path} has not finished; run it again");
        }

        var data = files.List(path).FirstOrDefault(name => _dataNames.Contains(name, StringComparer.Ordinal));
        if (data is not null)
        {
            throw new StoreRefusedException(
                StoreRefusal.NotEmpty,
                $"the data directory {path} has no {IdentityName} but holds {data}, which belongs to a store that "
                + "lost its identity or to another program: restore the complete directory, or use another one for "
                + "a new store");
        }

        return null;
    }

    private static string[] WarningsOf(IFileSystem files, string path)
    {
        var unknown = files.List(path).Except(_emptyNames, StringComparer.Ordinal).ToList();
        if (unknown.Count == 0)
        {
            return [];
        }

        var names = string.Join(", ", unknown.Take(UnknownNamesMax));
        var rest = unknown.Count > UnknownNamesMax ? $" and {unknown.Count - UnknownNamesMax} more" : string.Empty;
        return [$"the new store's data directory {path} holds other files, which stay as they are: {names}{rest}"];
    }

    /// <summary>
    /// Creates the directory. First syncs its parent, although there is nothing to sync yet, so that a store creates
    /// its directory only where the parent can be synced. If the parent cannot be synced later, the directory was not
    /// created by a store, and its name needs no sync (<see cref="SyncName"/>).
    /// </summary>
    private static void Make(IFileSystem files, string path)
    {
        if (files.FileExists(path))
        {
            throw new FileSystemException(
                FileFailure.Exists, "mkdir", path, "it is a file, or a link whose target does not exist");
        }

        try
        {
            files.SyncDirectory(ParentDirectory.Of(path));
        }
        catch (FileSystemException failure) when (IsWithoutSync(failure))
        {
            throw new FileSystemException(
                failure.Failure,
                "mkdir",
                path,
                $"its name cannot be made durable ({failure.Message}), so create it before the first start");
        }

        files.CreateDirectory(path);
    }

    /// <summary>
    /// Makes the name of the directory durable. The parent of an existing directory may belong to another user, or to a
    /// file system that cannot sync directories. Then this failure is ignored.
    /// </summary>
    private static void SyncName(IFileSystem files, string path, bool isNew)
    {
        try
        {
            files.SyncDirectory(ParentDirectory.Of(path));
        }
        catch (FileSystemException failure) when (!isNew && IsWithoutSync(failure))
        {
            // No store created this directory (see Make), so its name needs no sync.
        }
    }

    // The sync did not start, so no data was lost.
    private static bool IsWithoutSync(FileSystemException failure) =>
        failure.Failure is FileFailure.Denied or FileFailure.Unsupported;

    private static StoredIdentity Create(IFileSystem files, string path, StoreIdentity wanted)
    {
        var begun = new StoredIdentity(wanted, IsComplete: false);
        Write(files, path, begun);
        return begun;
    }

    // After a failed sync, the name of the directory may exist only in memory (F1). The next start must not find it: it
    // would consider the contents durable, although a power failure would remove them.
    private static void TakeBack(IFileSystem files, string path, bool isNew)
    {
        try
        {
            if (isNew)
            {
                files.DeleteDirectory(path);
                return;
            }

            foreach (var name in files.List(path).Where(name => name is not LostAndFound))
            {
                Delete(files, System.IO.Path.Combine(path, name));
            }
        }
        catch (FileSystemException)
        {
            // The caller reports the first failure. Nothing more can be done on such a disk.
        }
    }

    private static void Write(IFileSystem files, string path, StoredIdentity stored)
    {
        var temporaryPath = System.IO.Path.Combine(path, TemporaryName);
        files.DeleteFile(temporaryPath);
        WriteFile(files, temporaryPath, stored);
        files.Rename(temporaryPath, System.IO.Path.Combine(path, IdentityName));
    }

    private static void WriteFile(IFileSystem files, string path, StoredIdentity stored)
    {
        using var file = files.Open(path, FileOpenMode.CreateNew);
        file.Write(0, IdentityFile.Encode(stored));
        file.Sync();
    }

    private static void Delete(IFileSystem files, string path)
    {
        if (files.DirectoryExists(path))
        {
            files.DeleteDirectory(path);
            return;
        }

        files.DeleteFile(path);
    }

    private static void Compare(string path, StoreIdentity found, StoreIdentity wanted)
    {
        if (found.ClusterId != wanted.ClusterId)
        {
            throw new StoreRefusedException(
                StoreRefusal.AnotherCluster,
                $"the data directory {path} belongs to cluster {found.ClusterId:x16}, this store was started for "
                + $"cluster {wanted.ClusterId:x16}");
        }

        if (found.Store != wanted.Store)
        {
            throw new StoreRefusedException(
                StoreRefusal.AnotherStore,
                $"the data directory {path} belongs to store {found.Store}, this store was started as {wanted.Store}");
        }
    }
}
