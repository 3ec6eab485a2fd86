using Sampan.Model;

namespace Sampan.MultiRaft.Abstractions;

/// <summary>The state of a group on one store, at one point in time.</summary>
public sealed record GroupStatus
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The replica on this store.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>The leader; none if unknown.</summary>
    public required ReplicaId Leader { get; init; }

    /// <summary>Whether this replica is the leader.</summary>
    public required bool IsLeader { get; init; }

    /// <summary>The term.</summary>
    public required ulong Term { get; init; }

    /// <summary>The commit index.</summary>
    public required ulong CommitIndex { get; init; }

    /// <summary>The applied index.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>The first index of the log.</summary>
    public required ulong FirstIndex { get; init; }

    /// <summary>The last index of the log.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>The term of the entry at <see cref="LastIndex"/>.</summary>
    internal ulong LastTerm { get; init; }

    /// <summary>The newest configuration, committed or not.</summary>
    public required Configuration Configuration { get; init; }

    /// <summary>The last contact and the lag of each member. Only <c>InspectAsync</c> asks for them.</summary>
    public IReadOnlyList<MemberStatus> Members { get; init; } = [];

    /// <summary>Whether this replica knows that <see cref="Configuration"/> is committed.</summary>
    public bool IsConfigurationCommitted { get; init; }

    /// <summary>
    /// Whether this store refuses proposals because its disk is full. This ends automatically when there is space.
    /// </summary>
    public bool IsOutOfSpace { get; init; }

    /// <summary>
    /// Whether the group has removed this replica. The store deletes it, so it has a <see cref="Failure"/> until then.
    /// </summary>
    public bool IsRemoved { get; init; }

    /// <summary>Why the group is stopped on this store; null if it is running.</summary>
    public required string? Failure { get; init; }
}
