using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>
/// Implemented by an <see cref="IStateMachineFactory"/> whose snapshots name files that they do not contain: attached
/// files. A replica that receives such a snapshot gets only the ranges that it lacks. All of them are durable before
/// the replica acknowledges or installs the snapshot, so <see cref="IStateMachine.Install"/> copies nothing.
/// </summary>
/// <remarks>
/// <para>
/// An attached file only grows, and has the same bytes at the same position on every replica. The state machine must
/// not delete a file that a received snapshot needs. It gets no notice if that snapshot is never installed.
/// </para>
/// <para>
/// Threads: the snapshot worker calls these methods and uses their results, while another worker applies commands.
/// The group's state machine may not exist yet. All results for a group are disposed before
/// <see cref="IStateMachineFactory.Delete"/>.
/// </para>
/// <para>
/// Failures, also of the results: <see cref="StorageDamagedException"/> and <see cref="StorageFullException"/> end the
/// transfer, and the leader tries again. After the first of them on the sender, it takes a new snapshot for this. Any
/// other exception is a failure of the disk, and stops the store.
/// </para>
/// </remarks>
internal interface IAttachedFiles
{
    /// <summary>
    /// Whether the snapshots of a group can have attached files. The other methods are called only for such groups,
    /// and a receiver keeps the own files of their snapshots in memory during the transfer.
    /// </summary>
    bool HasAttached(GroupId group) => true;

    /// <summary>
    /// On the sender, before a snapshot is offered: keeps its attached files from being deleted until the result is
    /// disposed. Returns null if it has none. Throws <see cref="StorageDamagedException"/> if one of them
    /// was deleted after the snapshot was taken.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="snapshot">The snapshot's own files. Valid only during the call.</param>
    IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot);

    /// <summary>
    /// On the receiver, when the snapshot's own files have arrived: starts to complete its attached files. Returns null
    /// if it has none.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="snapshot">The snapshot's own files. Valid only during the call.</param>
    IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot);
}
