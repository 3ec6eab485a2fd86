using Sampan.Model;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;

namespace Sampan.Simulation.Faults;

/// <summary>
/// Decides how many lost disks each group tolerates: under every configuration that may be in force on any store, a
/// majority of each half must have its disk.
/// </summary>
internal static class DiskLossRules
{
    /// <summary>Whether all groups survive if these stores lose their data.</summary>
    public static bool CanLose(SimulationWorld world, IReadOnlyCollection<SimulatedStore> stores)
    {
        world.Changes.RemoveAll(change => !change.IsOpen);
        if (world.Changes.Count > 0)
        {
            // It is unknown which configurations will be in force.
            return false;
        }

        foreach (var checker in world.Checkers.Values)
        {
            if (!checker.History.Tracks.Values.Any(track => KnowsAllAreBound(track) && IsThere(world, track, stores)))
            {
                return false;
            }

            foreach (var configuration in ConfigurationsOf(checker.History))
            {
                if (!Quorums.IsQuorum(configuration, replica => IsLeft(world, checker.History, replica, stores)))
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>
    /// Whether enough of these voters have their disks. Otherwise the membership change itself would take the majority
    /// away.
    /// </summary>
    public static bool IsSound(SimulationWorld world, GroupHistory history, IReadOnlyCollection<ReplicaId> voters) =>
        voters.Count(replica => IsLeft(world, history, replica, [])) * 2 > voters.Count;

    /// <summary>All configurations that any replica may use.</summary>
    public static IEnumerable<Configuration> ConfigurationsOf(GroupHistory history)
    {
        yield return NewestCommitted(history);
        foreach (var track in history.Tracks.Values)
        {
            if (track.IsLost || track.Image.Replica == ReplicaId.None)
            {
                continue;
            }

            if (track.Image.NewestConfiguration(history) is { } durable)
            {
                yield return durable;
            }

            foreach (var truncated in track.Truncated.Where(one => one.Index > track.Image.HardState.Commit))
            {
                yield return truncated.Configuration;
            }

            if (track.LeftBehind is { Members.Length: > 0 } left)
            {
                yield return left;
            }

            if (track.Seen is { } seen && seen.Configuration.Configuration.Members.Length > 0)
            {
                yield return seen.Configuration.Configuration;
            }
        }
    }

    // Before the members' incarnations are committed, a group needs all of them: a store that returns with an empty
    // disk is refused, and in small groups all stores must have recorded each other. Afterward, any member that knows
    // it informs the others. It must know it durably, because a commit index is written only with the next entries.
    private static bool KnowsAllAreBound(ReplicaTrack track) => track.Core is { } core
        && core.ConfigurationAt(Math.Max(track.Image.Base.Index, track.Image.HardState.Commit)).Configuration.Members
            .ToArray() is { Length: > 0 } members
        && members.All(member => member.Incarnation.IsBound);

    private static Configuration NewestCommitted(GroupHistory history)
    {
        var newest = new ConfigurationEntry(0, history.Initial);
        foreach (var track in history.Tracks.Values)
        {
            if (track.Core is { } core)
            {
                var known = core.ConfigurationAt(core.CommitIndex);
                newest = known.Index > newest.Index ? known : newest;
            }
        }

        return newest.Configuration;
    }

    private static bool IsLeft(
        SimulationWorld world,
        GroupHistory history,
        ReplicaId replica,
        IReadOnlyCollection<SimulatedStore> lost)
    {
        // Before its first start, a replica has no data to lose. But the others can already know the incarnation of
        // its store, and then refuse that store with another disk.
        if (!history.Tracks.TryGetValue(replica, out var track))
        {
            return history.Initial.TryGetMember(replica, out var member) && lost.All(store => store.Id != member.Store)
                && world.StoreOf(member.Store) is { IsDamaged: false, WasWiped: false };
        }

        // A replica without a configuration grants no votes (A14).
        return IsThere(world, track, lost) && track.Image.NewestConfiguration(history)?.Contains(replica) == true;
    }

    private static bool IsThere(
        SimulationWorld world, ReplicaTrack track, IReadOnlyCollection<SimulatedStore> lost)
    {
        var store = world.StoreOf(track.Store);
        return !track.IsLost && track.Image.Replica == track.Replica && !store.IsDamaged && store.Refusal is null
            && !lost.Contains(store);
    }
}
