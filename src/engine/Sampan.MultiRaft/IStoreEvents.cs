using Sampan.Model;
using Sampan.Raft.Events;

namespace Sampan.MultiRaft;

/// <summary>
/// Receives the events of a store, for logs, metrics and the simulator's checkers. It is called on workers, so it must
/// return at once. The store does not depend on it.
/// </summary>
public interface IStoreEvents
{
    /// <summary>An event of a replica.</summary>
    void OnRaftEvent(GroupId group, RaftEvent happened);

    /// <summary>A warning for operators, for example that a torn write was cut off or a store was refused.</summary>
    void OnRemark(string remark);

    /// <summary>A state machine has failed, perhaps with an exception. By default a warning without it.</summary>
    void OnGroupStopped(string remark, Exception? cause) => OnRemark(remark);

    /// <summary>
    /// Called when the reason changes why this store takes no part in a group; null when there is none anymore. By
    /// default a warning.
    /// </summary>
    void OnWaiting(string? reason)
    {
        if (reason is not null)
        {
            OnRemark(reason);
        }
    }

    /// <summary>
    /// Called when data on disk is damaged. It was set aside or left alone, and the store continues without it. By
    /// default a warning.
    /// </summary>
    void OnDamage(string found) => OnRemark(found);

    /// <summary>A snapshot was taken or transferred, or this failed. By default ignored.</summary>
    void OnSnapshot(GroupId group, SnapshotEventKind happened)
    {
    }

    /// <summary>
    /// Whether <see cref="OnApplied"/> is wanted for the proposals that begin now. Any thread; called for each.
    /// </summary>
    bool MeasuresProposals => false;

    /// <summary>A proposal of this store was applied, and this is where its time was spent.</summary>
    void OnApplied(ProposalTimes times)
    {
    }
}
