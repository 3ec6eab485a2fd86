using System.Collections.Concurrent;
using System.Globalization;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Snapshots;

/// <summary>
/// Stores snapshots in a file system: each group has a directory with one subdirectory per snapshot
/// (docs/internals/disk-format.md, Snapshots).
/// </summary>
/// <remarks>
/// <para>
/// Threads: one thread at a time can change the snapshots of a group. Different groups can be changed and all snapshots
/// can be read at the same time.
/// </para>
/// <para>
/// Durability: a snapshot is complete and durable when <see cref="ISnapshotSink.Commit"/> returns. After an earlier
/// crash, the next <see cref="Recover"/> deletes its files. <see cref="Recover"/> must be called first for each group
/// that existed in an earlier process run.
/// </para>
/// <para>
/// Failure: a <see cref="StorageFullException"/> aborts one snapshot, whose sink deletes the written data when it is
/// disposed. A <see cref="FileSystemException"/> stops the store.
/// </para>
/// </remarks>
internal sealed class SnapshotStorage : ISnapshotStorage
{
    private readonly IFileSystem _files;
    private readonly string _root;
    private readonly ConcurrentDictionary<GroupId, SnapshotGroup> _groups = new();

    /// <summary>
    /// Creates a storage in a directory, which is created with the first snapshot. Its parent must exist.
    /// </summary>
    public SnapshotStorage(IFileSystem files, string root)
    {
        _files = files;
        _root = root;
    }

    /// <inheritdoc/>
    public ISnapshotSink Create(GroupId group, SnapshotMeta meta) => Of(group).Begin(meta, expected: null);

    /// <inheritdoc/>
    public ISnapshotSink Receive(GroupId group, ReadOnlyMemory<byte> manifest)
    {
        // Copied, because the manifest is kept until the snapshot is complete, but the bytes belong to the caller.
        var expected = SnapshotManifest.Decode(manifest.ToArray(), "a received snapshot");
        return expected.Group == group
            ? Of(group).Begin(expected.Meta, expected)
            : throw new StorageDamagedException($"a received snapshot belongs to group {expected.Group}, not {group}");
    }

    /// <inheritdoc/>
    public ISnapshotSource Open(GroupId group, LogId last) => Of(group).Open(last);

    /// <inheritdoc/>
    public IReadOnlyList<SnapshotMeta> Recover(
        GroupId group, IReadOnlyList<SnapshotMeta> marked, List<string> remarks) =>
        Of(group).Recover(marked, remarks);

    /// <summary>
    /// Called first at a start: deletes the snapshots of all groups except <paramref name="kept"/>, the groups with a
    /// replica. A crash between a replica's tombstone and the deletion of its snapshots leaves such snapshots, and no
    /// other code would delete them. Other directories are ignored.
    /// </summary>
    public void DeleteOthers(IReadOnlyCollection<GroupId> kept)
    {
        var others = new List<string>();
        foreach (var name in _files.DirectoryExists(_root) ? _files.List(_root) : [])
        {
            var path = Path.Combine(_root, name);
            if (ulong.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && string.Equals(name, new GroupId(number).ToString(), StringComparison.Ordinal)
                && !kept.Contains(new GroupId(number)) && _files.DirectoryExists(path))
            {
                others.Add(path);
            }
        }

        // A partial deletion does no harm, because the group was permanently removed. After a crash, the next start
        // deletes the rest.
        others.ForEach(_files.DeleteDirectory);
        if (others.Count > 0)
        {
            _files.SyncDirectory(_root);
        }
    }

    /// <inheritdoc/>
    public bool HasState(GroupId group, LogId last) => Of(group).HasState(last);

    /// <inheritdoc/>
    public void Delete(GroupId group, LogId last) => Of(group).Delete(last);

    /// <inheritdoc/>
    public void DeleteAll(GroupId group) => Of(group).DeleteAll();

    /// <summary>Whether there is a complete snapshot at this index that contains the state. Any thread.</summary>
    internal bool HasStateAt(GroupId group, ulong index) => Of(group).HasStateAt(index);

    private SnapshotGroup Of(GroupId group) =>
        _groups.GetOrAdd(group, static (id, storage) => new SnapshotGroup(storage._files, storage._root, id), this);
}
