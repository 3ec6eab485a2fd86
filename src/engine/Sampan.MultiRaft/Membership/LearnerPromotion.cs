using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.Raft.Progress;

namespace Sampan.MultiRaft.Membership;

/// <summary>
/// Makes the learners of a membership change voters when they have the log. Otherwise a quorum could need a store that
/// has no data yet. Group worker only.
/// </summary>
internal sealed class LearnerPromotion(StoreOptions options, RaftReplica core)
{
    /// <summary>
    /// How long a learner may make no progress. A silent snapshot transfer ends after half of this time, so it can be
    /// repeated once.
    /// </summary>
    public TimeSpan ProgressLimit => options.ElectionTimeout * options.SnapshotStallElectionTimeouts * 2;

    /// <summary>
    /// Proposes the whole change if its learners have caught up. Returns why the change fails, or null if it was
    /// proposed or must wait.
    /// </summary>
    public ChangeRefusal? Try(OpenChange change, PeerView view, Instant now)
    {
        if (FindObstacle(change, view) is { } obstacle)
        {
            return obstacle;
        }

        change.Due = now.After(options.HeartbeatInterval);
        var members = core.Status.Progress.Where(member =>
            change.Learners.Any(learner => learner.Replica == member.Replica)).ToArray();
        var progress = members.Aggregate(0UL, static (sum, member) => sum + member.Match);
        if (progress > change.Progress)
        {
            change.Progress = progress;
            change.TimeLimit = now.After(ProgressLimit);
        }

        // The core accepts learners that lack some entries. Those before the change must be there in any case: a caller
        // may read on the new store as soon as the change is complete.
        var late = members.FirstOrDefault(member => member.Match < change.Index).Replica;
        var status = late == ReplicaId.None ? core.ProposeChange(change.Change) : ProposeStatus.LearnerNotReady;
        if (status == ProposeStatus.Accepted)
        {
            change.State = OpenChangeState.Changing;
            change.Index = core.ConfigurationAt(ulong.MaxValue).Index;
            return null;
        }

        if (status == ProposeStatus.InvalidChange)
        {
            return ChangeRefusal.Of(status);
        }

        return change.TimeLimit > now ? null : GiveUp(change, status, late);
    }

    /// <summary>Whether a learner of the change needs a snapshot. A busy group also takes them for itself.</summary>
    public bool WaitsForSnapshot(OpenChange change) => change.State == OpenChangeState.CatchingUp
        && core.Status.Progress.Any(member => member.State == ProgressState.Snapshot
            && change.Learners.Any(learner => learner.Replica == member.Replica));

    private ChangeRefusal GiveUp(OpenChange change, ProposeStatus status, ReplicaId late)
    {
        var code = ChangeRefusal.Of(status).Code;
        var learner = change.Learners.FirstOrDefault(member => member.Replica == late, change.Learners[0]);
        return new ChangeRefusal(
            code,
            status == ProposeStatus.LearnerNotReady
                ? $"the new member on store {learner.Store} has made no progress for {ProgressLimit}; it stays a "
                    + "learner"
                : $"the new members have caught up, but they stay learners: {code}");
    }

    // Returns why the learners can never become voters.
    private ChangeRefusal? FindObstacle(OpenChange change, PeerView view)
    {
        var newest = core.ConfigurationAt(ulong.MaxValue).Configuration;
        if (change.Learners.FirstOrDefault(member => !newest.Contains(member.Replica)) is { Store.Value: > 0 } removed)
        {
            return new ChangeRefusal(
                RaftErrorCode.InvalidChange, $"another change removed the new member on store {removed.Store}");
        }

        var lost = change.Learners.FirstOrDefault(member => MemberSteps.HasLostDisk(member, view)).Store;
        return lost.Value == 0
            ? null
            : new ChangeRefusal(
                RaftErrorCode.LearnerNotReady,
                $"store {lost} has lost its disk since it became a learner: repeat the change, which replaces it");
    }
}
