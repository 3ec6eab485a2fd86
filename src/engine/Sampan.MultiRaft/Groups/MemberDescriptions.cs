using Sampan.Model;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Completes the configuration of a group that this store leads, with what is known about the stores of its members.
/// Group worker only.
/// </summary>
internal sealed class MemberDescriptions(StoreWorkers store, RaftReplica core, GroupHibernation hibernation)
{
    // The last configuration that contained all that was known about these stores. Neither changes, so they are not
    // compared again: with many idle groups, that would be most of what their worker does.
    private Configuration? _complete;
    private IReadOnlyList<RecordedStore>? _completeWith;

    /// <summary>Whether the newest configuration contains all that was known at the last update.</summary>
    public bool AreComplete => ReferenceEquals(core.ConfigurationAt(ulong.MaxValue).Configuration, _complete);

    /// <summary>
    /// If the replica leads, adds known incarnations of stores to members without one, and updates the addresses of
    /// members whose stores report others.
    /// </summary>
    public void Update(PeerView view)
    {
        var known = view.Recorded;
        if (core.Role != Role.Leader || known.Count == 0)
        {
            return;
        }

        var newest = core.ConfigurationAt(ulong.MaxValue).Configuration;
        if (ReferenceEquals(newest, _complete) && ReferenceEquals(known, _completeWith))
        {
            return;
        }

        var isComplete = MemberUpdates.IsComplete(newest, known, out var updates);
        if (!isComplete)
        {
            hibernation.Use(store.Clock.Now);
            isComplete = !updates.Exists(steps => steps.Count > 0
                && core.ProposeChange(new MembershipChange(steps)) != ProposeStatus.InvalidChange);
        }

        (_complete, _completeWith) = isComplete ? (newest, known) : (null, null);
    }
}
