using Sampan.Model;
using Sampan.Regions.Health;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Asks all the time which stores are safe to stop, like an impatient administrator, and compares each answer with the
/// disks. Without such a store, the leader must still have a majority that runs and has the committed entries.
/// </summary>
internal sealed class StopChecker(SimulationWorld world)
{
    private const int EventsPerSurvey = 64;

    private static readonly GroupPlan _plan = new("the group", "the simulation");

    /// <summary>Called after each event. The groups take turns.</summary>
    public void MaybeCheck()
    {
        var (turn, rest) = Math.DivRem((long)world.Timeline.EventCount, EventsPerSurvey);
        var group = world.GroupIds[(int)(turn % world.GroupIds.Length)];
        if (rest != 0 || !world.TryGetLeader(group, out var leader))
        {
            return;
        }

        var (history, status) = (world.Checkers[group].History, leader.Group.Status);
        if (!status.IsLeader || status.Term < history.HighestLed || status.Failure is not null
            || !history.TryGetCommitted(status.CommitIndex, out var term) || term != status.Term)
        {
            return;
        }

        var reports = Survey(group).ToArray();
        var health = GroupHealth.Judge(_plan, reports, reports);
        var members = status.Configuration;
        foreach (var stopped in members.Members)
        {
            if (members.IsVoter(stopped.Replica) && !health.Needs(stopped.Store.Value, _ => true)
                && !Quorums.IsQuorum(members, voter => voter != stopped.Replica && HasCommitted(voter)))
            {
                throw new SimulationFailedException(
                    $"store {stopped.Store} is called safe to stop, but without it, group {group} with {members} has "
                    + $"no majority that runs and has entry {status.CommitIndex}");
            }
        }

        bool HasCommitted(ReplicaId voter) => history.Tracks.TryGetValue(voter, out var track) && !track.IsLost
            && world.StoreOf(track.Store).IsUp && track.Image.Covers(new LogId(term, status.CommitIndex));
    }

    private IEnumerable<(ulong Member, ReplicaReport Report)> Survey(GroupId group)
    {
        foreach (var store in world.Stores)
        {
            if (store.Groups?.TryGet(group, out var replica) == true && replica.Status is { Failure: null } status)
            {
                yield return (store.Id.Value, ReplicaReport.Of(status));
            }
        }
    }
}
