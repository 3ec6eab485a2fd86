using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// Receives every revision of etcd's keys that this store applies, in order. The state machine calls it while it
/// applies commands, on the thread that serves all groups of the store. So an implementation should only enqueue. An
/// exception stops the group on this store. There is one call at a time, and the calls never influence the state.
/// </summary>
internal interface IRevisionObserver
{
    /// <summary>
    /// The state has changed to that of <paramref name="revision"/> without reported changes, because the state machine
    /// is new or a snapshot replaced its state. Revisions up to this one will not be reported.
    /// </summary>
    void OnReset(long revision);

    /// <summary>
    /// A command created this revision. It follows the revision of the last call. Each key occurs once in the changes.
    /// </summary>
    void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes);
}
