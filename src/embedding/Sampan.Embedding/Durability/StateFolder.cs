using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Durability;

/// <summary>The directory of a group on disk: its state, and its checkpoints. Any thread.</summary>
internal sealed class StateFolder
{
    private const string StateName = "state";
    private const string OldName = "old";

    private readonly string _dataPath;
    private readonly string _path;

    // Guards the fields below. A directory gets and loses its name only while the lock is held.
    private readonly Lock _gate = new();

    // The number of users of each checkpoint.
    private readonly Dictionary<CheckpointId, int> _pins = [];

    // The checkpoint that becomes the state with the next replacement, and the one that has become it with the last.
    private CheckpointId? _claimed;
    private CheckpointId? _adopted;

    /// <summary>Opens the directory, and deletes what interrupted work has left.</summary>
    public StateFolder(IFileSystem files, string dataPath, GroupId group)
    {
        Files = files;
        _dataPath = dataPath;
        _path = PathOf(dataPath, group);
        foreach (var name in files.DirectoryExists(_path) ? files.List(_path) : [])
        {
            if (CheckpointId.TryParse(name) is { } id)
            {
                _pins[id] = 0;
            }
            else if (IsLeftover(name))
            {
                files.DeleteDirectory(Path.Combine(_path, name));
            }
        }
    }

    /// <summary>The file system.</summary>
    public IFileSystem Files { get; }

    /// <summary>The directory of the state.</summary>
    public string StatePath => Path.Combine(_path, StateName);

    /// <summary>The directory in which a snapshot is installed whose files must be copied.</summary>
    public string NextPath => Path.Combine(_path, "next");

    /// <summary>The index of the last commit of the state. Other threads may see it late.</summary>
    public ulong DurableIndex { get; set; }

    /// <summary>Deletes all data of a group. A crash leaves either the whole state or none of it.</summary>
    public static void Delete(IFileSystem files, string dataPath, GroupId group)
    {
        var path = PathOf(dataPath, group);
        if (files.DirectoryExists(path))
        {
            SetStateAside(files, path);
            files.DeleteDirectory(path);
        }
    }

    /// <summary>
    /// Returns the checkpoints to delete among those without a user and a snapshot. One that is ahead of the state is
    /// an interrupted transfer, and the newest of these saves the next transfer its files.
    /// </summary>
    public static List<CheckpointId> SelectUseless(IEnumerable<CheckpointId> unused, ulong durableIndex)
    {
        var useless = unused.OrderByDescending(id => id.Index).ThenBy(id => id.Token).ToList();
        if (useless is [var newest, ..] && newest.Index > durableIndex)
        {
            useless.RemoveAt(0);
        }

        return useless;
    }

    /// <summary>Returns the directory of a checkpoint.</summary>
    public string PathOf(CheckpointId id) => Path.Combine(_path, id.ToString());

    /// <summary>Creates a directory in this one, and makes its whole path durable.</summary>
    public void EnsureDirectory(string path)
    {
        var parent = _dataPath;
        foreach (var directory in (string[])[Path.Combine(_dataPath, "states"), _path, path])
        {
            Files.CreateDirectory(directory);
            Files.SyncDirectory(parent);
            parent = directory;
        }
    }

    /// <summary>Makes the names in a directory of this one durable, and its own name.</summary>
    public void Sync(string path)
    {
        Files.SyncDirectory(path);
        Files.SyncDirectory(_path);
    }

    /// <summary>Returns the size of the state's files. It uses the disk, but opens no file.</summary>
    public long MeasureState() => Files.CountBytes(StatePath);

    /// <summary>
    /// Reserves a checkpoint for <see cref="Replace"/>, in the place of an earlier one. Returns false, and reserves
    /// nothing, if a transfer uses the checkpoint.
    /// </summary>
    public bool TryClaim(CheckpointId id)
    {
        lock (_gate)
        {
            _claimed = _pins.GetValueOrDefault(id) == 0 ? id : null;
            return _claimed is not null;
        }
    }

    /// <summary>Ends the reservation of <see cref="TryClaim"/>.</summary>
    public void Unclaim()
    {
        lock (_gate)
        {
            _claimed = null;
        }
    }

    /// <summary>Whether the last <see cref="Replace"/> has made a checkpoint the state.</summary>
    public bool HasAdopted(CheckpointId id)
    {
        lock (_gate)
        {
            return _adopted == id && !Files.DirectoryExists(PathOf(id));
        }
    }

    /// <summary>Replaces the closed state with the claimed checkpoint, or else with <see cref="NextPath"/>.</summary>
    /// <remarks>
    /// Why a crash loses nothing: 1. The old state loses its name. A start then finds no state, and installs the
    /// snapshot again, whose checkpoint is unchanged. 2. One atomic rename ends the checkpoint and begins the state. A
    /// start then finds the state at the position of the snapshot, and installs nothing. 3. Both renames are durable
    /// before the state is opened, so no file of a checkpoint changes.
    /// </remarks>
    public void Replace()
    {
        CheckpointId? claimed;
        lock (_gate)
        {
            claimed = _claimed;
        }

        if (claimed is not { } id || !HasAdopted(id))
        {
            SetStateAside(Files, _path);
            lock (_gate)
            {
                Files.Rename(claimed is { } source ? PathOf(source) : NextPath, StatePath);
                _adopted = claimed;
            }
        }

        Unclaim();
        Files.SyncDirectory(_path);
        Files.DeleteDirectory(Path.Combine(_path, OldName));
    }

    /// <summary>
    /// Keeps a checkpoint, which may not exist yet, until <see cref="Unpin"/>. Throws a
    /// <see cref="StorageDamagedException"/>, which ends a transfer, if the checkpoint is becoming the state.
    /// </summary>
    public void Pin(CheckpointId id)
    {
        lock (_gate)
        {
            if (_claimed == id)
            {
                throw new StorageDamagedException($"the checkpoint {id} is being installed");
            }

            _pins[id] = _pins.GetValueOrDefault(id) + 1;
        }
    }

    /// <summary>Ends one <see cref="Pin"/>.</summary>
    public void Unpin(CheckpointId id)
    {
        lock (_gate)
        {
            _pins[id]--;
        }
    }

    /// <summary>Returns all checkpoints, the newest first.</summary>
    public CheckpointId[] ListCheckpoints()
    {
        lock (_gate)
        {
            return [.. _pins.Keys.OrderByDescending(id => id.Index).ThenBy(id => id.Token)];
        }
    }

    /// <summary>Returns the checkpoints that <see cref="Sweep"/> would delete. It does not use the disk.</summary>
    public List<CheckpointId> FindUseless(Func<ulong, bool> hasSnapshot)
    {
        lock (_gate)
        {
            // A checkpoint stays pinned until the engine has its snapshot, so it is never seen without both.
            var unused = _pins.Where(pair => pair.Value == 0 && !hasSnapshot(pair.Key.Index)).Select(pair => pair.Key);
            return SelectUseless(unused, DurableIndex);
        }
    }

    /// <summary>Deletes the checkpoints that are no longer needed. One caller at a time.</summary>
    public void Sweep(Func<ulong, bool> hasSnapshot)
    {
        var renamed = new List<string>();
        lock (_gate)
        {
            foreach (var id in FindUseless(hasSnapshot))
            {
                _pins.Remove(id);
                if (Files.DirectoryExists(PathOf(id)))
                {
                    renamed.Add(Path.Combine(_path, $"{OldName}-{id}"));
                    Files.Rename(PathOf(id), renamed[^1]);
                }
            }
        }

        renamed.ForEach(Files.DeleteDirectory);
    }

    private static string PathOf(string dataPath, GroupId group) => Path.Combine(dataPath, "states", $"{group.Value}");

    // A database may write a checkpoint under a longer name first, as RocksDB does with NAME.tmp.
    private static bool IsLeftover(string name) => name is "next"
        || name.StartsWith(OldName, StringComparison.Ordinal) || CheckpointId.TryParse(name.Split('.')[0]) is not null;

    private static void SetStateAside(IFileSystem files, string path)
    {
        files.DeleteDirectory(Path.Combine(path, OldName));
        if (files.DirectoryExists(Path.Combine(path, StateName)))
        {
            files.Rename(Path.Combine(path, StateName), Path.Combine(path, OldName));
            files.SyncDirectory(path);
        }
    }
}
