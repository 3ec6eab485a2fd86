using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;
using Sampan.MultiRaft.Peers;
using Sampan.Raft;
using Sampan.Raft.Progress;

namespace Sampan.MultiRaft.Membership;

/// <summary>
/// Makes the learners of a membership change voters when they have the log and can serve. Otherwise a quorum could need
/// a store that has no data yet, or whose state machine stops. Group worker only.
/// </summary>
internal sealed class LearnerPromotion(StoreWorkers store, GroupId group, RaftReplica core)
{
    // So often in a heartbeat interval, the leader looks for the answer of a learner.
    private const int PollsPerHeartbeat = 20;

    /// <summary>
    /// How long a learner may make no progress. A silent snapshot transfer ends after half of this time, so it can be
    /// repeated once.
    /// </summary>
    public TimeSpan ProgressLimit => store.Options.ElectionTimeout * store.Options.SnapshotStallElectionTimeouts * 2;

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

        change.Due = now.After(store.Options.HeartbeatInterval);
        var members = core.Status.Progress.Where(member =>
            change.Learners.Any(learner => learner.Replica == member.Replica)).ToArray();
        var progress = members.Aggregate(0UL, static (sum, member) => sum + member.Match);

        // A learner that only follows a busy log does not get closer to serving.
        if (progress > change.Progress && members.Any(member => IsBehind(member, change)))
        {
            change.Progress = progress;
            change.TimeLimit = now.After(ProgressLimit);
        }

        // The core accepts learners that lack some entries. Those before the change must be there in any case: a caller
        // may read on the new store as soon as the change is complete.
        var late = members.FirstOrDefault(member => member.Match < change.Index).Replica;
        if (late != ReplicaId.None)
        {
            return change.TimeLimit > now ? null : GiveUp(change, ProposeStatus.LearnerNotReady, late);
        }

        return Ask(change, change.Change, now) is { } answer ? Decide(change, answer, now) : null;
    }

    /// <summary>
    /// Returns whether the learners that some steps promote can serve. It returns null until they have answered, and
    /// the call after an answer asks again.
    /// </summary>
    public ServingAnswer? Ask(OpenChange change, MembershipChange steps, Instant now)
    {
        var promoted = StoresPromotedBy(steps);
        if (promoted.Length == 0 || store.AskLearners is not { } ask)
        {
            return ServingAnswer.Yes;
        }

        var question = change.Question ??= ask(group, promoted);
        if (!question.IsCompleted)
        {
            change.Due = now.After(store.Options.HeartbeatInterval / PollsPerHeartbeat);
            return null;
        }

        change.Question = null;
        return question.GetAwaiter().GetResult();
    }

    /// <summary>Whether a learner of the change needs a snapshot. A busy group also takes them for itself.</summary>
    public bool WaitsForSnapshot(OpenChange change) => change.State == OpenChangeState.CatchingUp
        && core.Status.Progress.Any(member => member.State == ProgressState.Snapshot
            && change.Learners.Any(learner => learner.Replica == member.Replica));

    /// <summary>Describes learners that cannot serve.</summary>
    public static ChangeRefusal RefusalOf(ServingAnswer answer) =>
        new(RaftErrorCode.LearnerNotReady, $"the new member stays a learner, because {answer.Reason}");

    private bool IsBehind(ProgressStatus member, OpenChange change) => member.Match < change.Index
        || member.Match + store.Options.CatchUpEntriesMax < core.Status.LastIndex;

    private StoreId[] StoresPromotedBy(MembershipChange change)
    {
        var newest = core.ConfigurationAt(ulong.MaxValue).Configuration;
        var promoted = change.Steps.Where(step => step.Kind is MemberChangeKind.AddVoter or MemberChangeKind.Promote);
        return
        [
            .. from member in newest.Members.ToArray()
               where newest.IsLearner(member.Replica) && promoted.Any(step => step.Member.Replica == member.Replica)
               select member.Store,
        ];
    }

    private ChangeRefusal? Decide(OpenChange change, ServingAnswer answer, Instant now)
    {
        switch (answer.State)
        {
            case Serving.Serves:
                return Promote(change, now);
            case Serving.CatchesUp:
                change.TimeLimit = now.After(ProgressLimit);
                return null;
            case Serving.Waits when change.TimeLimit > now:
                return null;
            default:
                return RefusalOf(answer);
        }
    }

    private ChangeRefusal? Promote(OpenChange change, Instant now)
    {
        var status = core.ProposeChange(change.Change);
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

        return change.TimeLimit > now ? null : GiveUp(change, status, late: ReplicaId.None);
    }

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
