using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Composition;

/// <summary>Describes a store for an operator, who knows stores and not the IDs of replicas.</summary>
internal static class StoreDescription
{
    /// <summary>Returns one line for the store, each connection and each group.</summary>
    public static string Of(SampanStore store)
    {
        var options = store.Options;
        string[] lines =
        [
            $"store {options.Store} of cluster {options.Cluster}, data in {options.FullDataPath}",
            .. store.Obstacle is { } obstacle ? [$"  {obstacle}"] : Array.Empty<string>(),
            .. (store.Host.Transport?.GetTraffic() ?? []).Select(peer =>
                $"  store {peer.Store}: {(peer.IsConnected ? "connected" : "not connected")}, {peer.SentBytes} bytes "
                + $"sent, {peer.ReceivedBytes} received"),
            .. store.Host.Statuses.Select(LineOf),
            .. store.Guards.Problems.Select(problem => $"  {problem.Text}"),
        ];
        return string.Join(Environment.NewLine, lines);
    }

    /// <summary>The store of a replica; null if the configuration does not contain it.</summary>
    public static StoreId? StoreOf(Configuration configuration, ReplicaId replica) =>
        configuration.TryGetMember(replica, out var member) ? member.Store : null;

    private static string LineOf(GroupStatus status)
    {
        var members = status.Configuration;
        var role = status.Failure is not null ? "stopped" : status.IsLeader ? "leader" : "follower";
        var leader = StoreOf(members, status.Leader) is { } store ? $"store {store} leads" : "no known leader";
        var learners = members.Learners.Length > 0
            ? $", learners: {StoresOf(members, members.Learners)}"
            : string.Empty;
        return $"  group {status.Group}: {role}, {leader} in term {status.Term}, voters: "
            + $"{StoresOf(members, members.Voters)}{learners}, applied {status.AppliedIndex} of {status.CommitIndex}, "
            + $"log from {status.FirstIndex} to {status.LastIndex}"
            + (status.Failure is { } failure ? $": {failure}" : string.Empty);
    }

    private static string StoresOf(Configuration configuration, ReadOnlySpan<ReplicaId> replicas) =>
        string.Join(", ", replicas.ToArray().Select(replica => $"store {StoreOf(configuration, replica)}"));
}
