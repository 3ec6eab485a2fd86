using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Snapshots;

/// <summary>
/// The snapshots of one group and their directory. One thread at a time can change them, and any thread can open and
/// read them. The list of snapshots is an array that is replaced, never changed.
/// </summary>
internal sealed class SnapshotGroup
{
    // Damaged snapshots are kept for analysis. Two are sufficient, and more of them would fill the disk.
    private const int DamagedMax = 2;

    private readonly IFileSystem _fileSystem;
    private readonly string _root;
    private StoredSnapshot[] _published = [];
    private bool _isDirectoryThere;

    /// <summary>Creates the snapshots of a group, in a subdirectory of <paramref name="root"/>.</summary>
    public SnapshotGroup(IFileSystem fileSystem, string root, GroupId id)
    {
        _fileSystem = fileSystem;
        _root = root;
        Id = id;
        Path = System.IO.Path.Combine(root, id.ToString());
    }

    /// <summary>The group.</summary>
    public GroupId Id { get; }

    /// <summary>The directory of the group.</summary>
    public string Path { get; }

    /// <summary>Returns the directory of a snapshot.</summary>
    public string PathOf(SnapshotName name) => System.IO.Path.Combine(Path, name.ToString());

    /// <summary>Starts a local snapshot or, with a manifest that it must match, a received one.</summary>
    public SnapshotSink Begin(SnapshotMeta meta, SnapshotManifest? expected)
    {
        try
        {
            return BeginIn(NextName(meta.Last.Index), meta, expected);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            throw new StorageFullException(
                $"there is no space for the snapshot {meta.Last} of group {Id}: {failure.Message}", failure);
        }
    }

    /// <summary>Adds a complete and durable snapshot, and deletes older copies of it.</summary>
    public void Add(StoredSnapshot added)
    {
        var replaced = _published.Where(other => other.Meta.Last == added.Meta.Last).ToList();
        Volatile.Write(ref _published, [.. _published.Except(replaced), added]);
        replaced.ForEach(Delete);
    }

    /// <summary>Opens a snapshot and verifies all its data. Any thread can call it.</summary>
    public SnapshotSource Open(LogId last)
    {
        var stored = Array.Find(Volatile.Read(ref _published), candidate => candidate.Meta.Last == last);
        if (stored is null || !stored.TryEnter())
        {
            throw new StorageDamagedException($"group {Id} has no snapshot {last}");
        }

        SnapshotFiles? opened = null;
        try
        {
            var manifest = SnapshotFiles.ReadManifest(_fileSystem, stored.Path, Id);
            opened = manifest.Meta.Last == last
                ? SnapshotFiles.OpenChecked(_fileSystem, stored.Path, manifest)
                : throw new StorageDamagedException($"{stored.Path} holds {manifest.Meta}, not {last}");
            return new SnapshotSource(_fileSystem, stored, opened);
        }
        finally
        {
            if (opened is null && stored.Leave())
            {
                Discard(_fileSystem, stored.Path);
            }
        }
    }

    /// <summary>Whether there is a complete snapshot that contains the state. Any thread can call it.</summary>
    public bool HasState(LogId last) =>
        Array.Exists(Volatile.Read(ref _published), stored => stored.Meta.Last == last && stored.HasState);

    /// <summary>The same for an index, in whatever term.</summary>
    public bool HasStateAt(ulong index) =>
        Array.Exists(Volatile.Read(ref _published), stored => stored.Meta.Last.Index == index && stored.HasState);

    /// <summary>
    /// Cleans up the snapshots of the previous process run at the start; see <see cref="ISnapshotStorage.Recover"/>.
    /// </summary>
    public IReadOnlyList<SnapshotMeta> Recover(IReadOnlyList<SnapshotMeta> marked, List<string> warnings)
    {
        var sound = new List<StoredSnapshot>();
        if (_fileSystem.DirectoryExists(Path))
        {
            foreach (var entry in _fileSystem.List(Path))
            {
                Settle(entry, marked, sound, warnings);
            }

            BoundDamaged();
        }

        // Only the newest of several copies is valid. The others remained because a crash prevented their deletion.
        var newest = sound.GroupBy(stored => stored.Meta.Last)
            .Select(copies => copies.MaxBy(stored => stored.Name.Copy)!) // not null: a group is never empty
            .OrderBy(stored => stored.Meta.Last.Index)
            .ToArray();
        Volatile.Write(ref _published, newest);
        sound.Except(newest).ToList().ForEach(Delete);
        foreach (var missing in marked.Where(mark => !Array.Exists(newest, stored => stored.Meta.Last == mark.Last)))
        {
            warnings.Add($"group {Id}: the recorded snapshot {missing.Last} is missing or cannot be used");
        }

        return [.. newest.Select(stored => stored.Meta)];
    }

    /// <summary>Deletes a snapshot, as soon as no reader uses it.</summary>
    public void Delete(LogId last)
    {
        var deleted = Array.FindAll(_published, stored => stored.Meta.Last == last);
        Volatile.Write(ref _published, [.. _published.Except(deleted)]);
        Array.ForEach(deleted, Delete);
    }

    /// <summary>Deletes all snapshots, as soon as no reader uses them.</summary>
    public void DeleteAll()
    {
        var deleted = _published;
        Volatile.Write(ref _published, []);
        _isDirectoryThere = false;
        var idle = deleted.Where(stored => stored.MarkForDeletion()).ToList();
        if (idle.Count < deleted.Length)
        {
            idle.ForEach(stored => Discard(_fileSystem, stored.Path));
        }
        else if (_fileSystem.DirectoryExists(Path))
        {
            // The group was permanently removed, so a partial deletion does no harm.
            _fileSystem.DeleteDirectory(Path);
            _fileSystem.SyncDirectory(_root);
        }
    }

    /// <summary>Whether a snapshot on disk is the one with the marker in the log.</summary>
    public static bool IsSame(SnapshotMeta mark, SnapshotMeta found) =>
        mark.Last == found.Last
        && mark.Configuration.Index == found.Configuration.Index
        && mark.Configuration.Configuration.SameAs(found.Configuration.Configuration)
        && mark.TimeTicks == found.TimeTicks;

    /// <summary>
    /// Deletes a complete snapshot, so that a crash never leaves an incomplete one under a valid name: 1. Rename the
    /// directory. 2. Sync its parent. 3. Delete it. Without step 2, the disk could store the deletion of files but not
    /// the rename. Overlayfs does not rename directories of a lower layer. There, the manifest is deleted first and the
    /// deletion is synced. Without a manifest, the other files are ignored.
    /// </summary>
    public static void Discard(IFileSystem fileSystem, string path)
    {
        var temporary = path + SnapshotName.TemporarySuffix;
        try
        {
            if (TryRename(fileSystem, path, temporary))
            {
                fileSystem.SyncDirectory(ParentDirectory.Of(path));
                fileSystem.DeleteDirectory(temporary);
                return;
            }

            fileSystem.DeleteFile(System.IO.Path.Combine(path, SnapshotManifest.FileName));
            fileSystem.SyncDirectory(path);
            fileSystem.DeleteDirectory(path);
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.NoSpace)
        {
            // Some file systems need space to delete a file. The next start deletes the rest.
        }
    }

    /// <summary>Returns false if the file system cannot rename this directory. Then nothing was changed.</summary>
    private static bool TryRename(IFileSystem fileSystem, string from, string to)
    {
        try
        {
            fileSystem.Rename(from, to);
            return true;
        }
        catch (FileSystemException failure) when (failure.Failure == FileFailure.Unsupported)
        {
            return false;
        }
    }

    private SnapshotSink BeginIn(SnapshotName name, SnapshotMeta meta, SnapshotManifest? expected)
    {
        _fileSystem.CreateDirectory(PathOf(name) + SnapshotName.TemporarySuffix);
        return new SnapshotSink(_fileSystem, this, name, meta, expected);
    }

    // Returns an unused name, so that a complete snapshot is never replaced, and two snapshots with the same index do
    // not conflict. It is higher than those of older copies, because the highest one counts after a crash.
    private SnapshotName NextName(ulong index)
    {
        EnsureDirectory();
        var taken = new HashSet<string>(_fileSystem.List(Path), StringComparer.Ordinal);
        var name = Array.FindLast(_published, stored => stored.Name.Index == index)?.Name ?? SnapshotName.First(index);
        while (taken.Contains(name.ToString()) || taken.Contains(name + SnapshotName.TemporarySuffix))
        {
            name = name.Next();
        }

        return name;
    }

    private void Delete(StoredSnapshot stored)
    {
        if (stored.MarkForDeletion())
        {
            Discard(_fileSystem, stored.Path);
        }
    }

    // An earlier process run may have created the directories without syncing them. So they are synced once per process
    // run.
    private void EnsureDirectory()
    {
        if (_isDirectoryThere)
        {
            return;
        }

        _fileSystem.CreateDirectory(_root);
        _fileSystem.SyncDirectory(ParentDirectory.Of(_root));
        _fileSystem.CreateDirectory(Path);
        _fileSystem.SyncDirectory(_root);
        _isDirectoryThere = true;
    }

    private void Settle(
        string entry, IReadOnlyList<SnapshotMeta> marked, List<StoredSnapshot> sound, List<string> warnings)
    {
        var path = System.IO.Path.Combine(Path, entry);
        var isDirectory = _fileSystem.DirectoryExists(path);
        if (isDirectory && SnapshotName.TryParse(entry, SnapshotName.DamagedSuffix, out _))
        {
            return;
        }

        if (isDirectory && SnapshotName.TryParse(entry, SnapshotName.TemporarySuffix, out _))
        {
            _fileSystem.DeleteDirectory(path);
        }
        else if (!isDirectory || !SnapshotName.TryParse(entry, out var name))
        {
            warnings.Add($"{path} is not a snapshot and is ignored");
        }
        else if (!marked.Any(mark => mark.Last.Index == name.Index))
        {
            _fileSystem.DeleteDirectory(path);
        }
        else
        {
            Classify(path, name, marked, sound, warnings);
        }
    }

    private void Classify(
        string path,
        SnapshotName name,
        IReadOnlyList<SnapshotMeta> marked,
        List<StoredSnapshot> sound,
        List<string> warnings)
    {
        try
        {
            var manifest = SnapshotFiles.ReadManifest(_fileSystem, path, Id);
            if (manifest.Meta.Last.Index != name.Index)
            {
                throw new StorageDamagedException($"{path} holds {manifest.Meta.Last}");
            }

            var mark = marked.FirstOrDefault(candidate => candidate.Last == manifest.Meta.Last);
            if (mark is null)
            {
                _fileSystem.DeleteDirectory(path);
                return;
            }

            if (!IsSame(mark, manifest.Meta))
            {
                throw new StorageDamagedException($"{path} holds {manifest.Meta}, but the log has recorded {mark}");
            }

            SnapshotFiles.OpenChecked(_fileSystem, path, manifest).Dispose();
            sound.Add(new StoredSnapshot(path, name, manifest));
        }
        catch (StorageDamagedException damage)
        {
            // Not an exception filter, because a filter would hide exceptions of the disk.
            if (IsNewer(path))
            {
                throw;
            }

            // If the directory cannot be renamed, it stays unused until the log has newer markers and a start deletes
            // it.
            var outcome = TrySetAside(path) ? "was set aside" : "is not used";
            warnings.Add($"group {Id}: a damaged snapshot {outcome}: {damage.Message}");
        }
    }

    // A later version of this program wrote it. Moving it aside would lose intact data, so the start is refused.
    private bool IsNewer(string path)
    {
        try
        {
            return SnapshotManifest.IsNewerFormat(SnapshotFiles.ReadManifestBytes(_fileSystem, path));
        }
        catch (StorageDamagedException)
        {
            return false;
        }
    }

    private bool TrySetAside(string path)
    {
        _fileSystem.DeleteDirectory(path + SnapshotName.DamagedSuffix);
        if (!TryRename(_fileSystem, path, path + SnapshotName.DamagedSuffix))
        {
            return false;
        }

        _fileSystem.SyncDirectory(Path);
        return true;
    }

    private void BoundDamaged()
    {
        var damaged = _fileSystem.List(Path)
            .Where(IsSetAside)
            .OrderByDescending(IndexOf)
            .ThenBy(entry => entry, StringComparer.Ordinal);
        foreach (var entry in damaged.Skip(DamagedMax))
        {
            _fileSystem.DeleteDirectory(System.IO.Path.Combine(Path, entry));
        }
    }

    private bool IsSetAside(string entry) => SnapshotName.TryParse(entry, SnapshotName.DamagedSuffix, out _)
        && _fileSystem.DirectoryExists(System.IO.Path.Combine(Path, entry));

    private static ulong IndexOf(string entry) =>
        SnapshotName.TryParse(entry, SnapshotName.DamagedSuffix, out var name) ? name.Index : 0;
}
