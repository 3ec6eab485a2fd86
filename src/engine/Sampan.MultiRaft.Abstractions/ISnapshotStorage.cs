using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Stores snapshots as directories of files with a manifest. A snapshot must be complete on disk before it is recorded
/// in the log. At start, snapshots without such a record are deleted. Used only by the snapshot worker, except for
/// reading.
/// </summary>
internal interface ISnapshotStorage
{
    /// <summary>Starts a snapshot in a temporary directory.</summary>
    ISnapshotSink Create(GroupId group, SnapshotMeta meta);

    /// <summary>
    /// Starts to receive a snapshot from another store with this manifest. Throws if the manifest is invalid.
    /// </summary>
    ISnapshotSink Receive(GroupId group, ReadOnlyMemory<byte> manifest);

    /// <summary>
    /// Opens a complete snapshot. Throws <see cref="StorageDamagedException"/> if a CRC does not match.
    /// </summary>
    ISnapshotSource Open(GroupId group, LogId last);

    /// <summary>
    /// Called at start. Deletes temporary snapshots and those without a record in the log, and moves damaged ones
    /// aside. Returns the recorded snapshots that are intact, by ascending index. Adds a warning to
    /// <paramref name="remarks"/> for each damaged one.
    /// </summary>
    IReadOnlyList<SnapshotMeta> Recover(GroupId group, IReadOnlyList<SnapshotMeta> marked, List<string> remarks);

    /// <summary>
    /// Whether there is a complete snapshot at this position that contains the state (<see cref="DurableStateFile"/>).
    /// Any thread can call it.
    /// </summary>
    bool HasState(GroupId group, LogId last);

    /// <summary>Deletes a snapshot or its remains.</summary>
    void Delete(GroupId group, LogId last);

    /// <summary>Deletes all snapshots of a group.</summary>
    void DeleteAll(GroupId group);
}
