using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Regions.Health;

/// <summary>What a member reports about one of its replicas. Voters are given by the IDs of their members.</summary>
internal sealed class ReplicaReport
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The recovery generation. Indexes of different generations cannot be compared.</summary>
    public ulong Generation { get; init; }

    /// <summary>The commit index.</summary>
    public required ulong CommitIndex { get; init; }

    /// <summary>The applied index. A replica applies only what is durable on its own disk.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>Whether the replica knows a leader.</summary>
    public required bool HasLeader { get; init; }

    /// <summary>Whether the replica leads, and has entries that are not committed.</summary>
    public bool IsCommitting { get; init; }

    /// <summary>The voters of the newest configuration.</summary>
    public required ulong[] Voters { get; init; }

    /// <summary>During a change of members, the former voters, which need a majority too.</summary>
    public ulong[] OutgoingVoters { get; init; } = [];

    /// <summary>Describes a replica of this member.</summary>
    public static ReplicaReport Of(GroupStatus status)
    {
        var members = status.Configuration;

        // A replica that replaces a lost one on the same member cannot cast the vote of the lost one.
        var isReplacing = members.Members.ToArray().Any(other => other.Replica != status.Replica
            && members.IsVoter(other.Replica) && other.Store.Value == StoreOf(status.Replica));
        return new ReplicaReport
        {
            Group = status.Group,
            Generation = members.RecoveryGeneration,
            CommitIndex = status.CommitIndex,
            AppliedIndex = isReplacing ? 0 : status.AppliedIndex,
            HasLeader = status.Leader != ReplicaId.None,
            IsCommitting = status.IsLeader && status.LastIndex > status.CommitIndex,
            Voters = Array.ConvertAll(members.Voters.ToArray(), StoreOf),
            OutgoingVoters = Array.ConvertAll(members.VotersOutgoing.ToArray(), StoreOf),
        };

        ulong StoreOf(ReplicaId voter) => members.TryGetMember(voter, out var member) ? member.Store.Value : 0;
    }
}
