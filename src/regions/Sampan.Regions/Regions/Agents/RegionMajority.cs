using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Routing;

namespace Sampan.Regions.Agents;

/// <summary>Decides whether a region has lost its majority for good, so that a rescue may replace it.</summary>
internal static class RegionMajority
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(5);

    /// <summary>Whether these members of the cluster are no majority of a region's voters.</summary>
    public static bool IsLost(Configuration region, Configuration cluster, Func<StoreId, bool>? counts = null)
    {
        return !HasMajority(region.Voters.ToArray())
            || (region.IsJoint && !HasMajority(region.VotersOutgoing.ToArray()));

        // A store that lost its data and was added again has another incarnation.
        bool HasMajority(ReplicaId[] voters) =>
            region.RecoveryGeneration == cluster.RecoveryGeneration && voters.Length < 2 * voters.Count(
                voter => region.TryGetMember(voter, out var member) && counts?.Invoke(member.Store) != false
                    && cluster.Members.ToArray().Any(store => store.Store == member.Store
                        && (store.Incarnation == member.Incarnation
                            || !store.Incarnation.IsBound || !member.Incarnation.IsBound)));
    }

    /// <summary>
    /// The same, but without the voters that have deleted their replicas. The newest replica that is left may have
    /// missed their removal. Throws a <see cref="RaftException"/> if a member does not answer.
    /// </summary>
    public static async Task<bool> IsLostAsync(
        StoreHost host, GroupId group, Configuration region, Configuration cluster, CancellationToken cancellation)
    {
        if (IsLost(region, cluster))
        {
            return true;
        }

        var holders = new HashSet<StoreId>();
        foreach (var store in cluster.Members.ToArray().Select(member => member.Store))
        {
            try
            {
                await host.Groups.ReadReplicaAsync(store, group, query: default, cancellation).ConfigureAwait(false);
                holders.Add(store);
            }
            catch (RaftException exception) when (exception.Code == RaftErrorCode.UnknownGroup)
            {
                // It has no replica, or one that waits for a snapshot.
            }
        }

        return IsLost(region, cluster, holders.Contains)
            && !await AnswersAsync(host, group, cancellation).ConfigureAwait(false);
    }

    private static async Task<bool> AnswersAsync(StoreHost host, GroupId group, CancellationToken cancellation)
    {
        try
        {
            await new RegionClient(new LocalChannel(group, host), _patience, host.Time)
                .ReadBytesAsync(query: default, ReadConsistency.Linearizable, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (RaftException)
        {
            return false;
        }
    }
}
