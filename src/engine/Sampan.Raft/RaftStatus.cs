using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft;

/// <summary>State of a replica, for operators and metrics.</summary>
internal sealed record RaftStatus
{
    /// <summary>This replica.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>Its role.</summary>
    public required Role Role { get; init; }

    /// <summary>The known leader, if any.</summary>
    public required ReplicaId Leader { get; init; }

    /// <summary>Term, vote and commit index.</summary>
    public required HardState HardState { get; init; }

    /// <summary>First index of the log.</summary>
    public required ulong FirstIndex { get; init; }

    /// <summary>Last index of the log, durable or not.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>The highest time of the entries so far.</summary>
    public long TimeTicks { get; init; }

    /// <summary>Last index that is durable here.</summary>
    public required ulong DurableIndex { get; init; }

    /// <summary>Last index that the state machine reported.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>The newest configuration of the log, committed or not, and its index.</summary>
    public required ConfigurationEntry Configuration { get; init; }

    /// <summary>The target of a transfer under way.</summary>
    public required ReplicaId TransferTarget { get; init; }

    /// <summary>
    /// End of the leader's lease by its own clock, if lease reads are on; otherwise the zero instant.
    /// </summary>
    public Instant LeaseEnd { get; init; }

    /// <summary>A leader's view of the members, itself included; empty elsewhere.</summary>
    public required IReadOnlyList<ProgressStatus> Progress { get; init; }
}
